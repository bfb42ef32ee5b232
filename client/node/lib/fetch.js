/**
 * `fetch` for URLs whose host is the name of a service: `http://orders/path`. Tries another instance if that is safe.
 * docs/client-contract.md has the rules.
 */
import { isIPv6 } from 'node:net';
import { domainToUnicode } from 'node:url';
import { afterRedirect, REDIRECTS_MAX } from './redirect.js';

const ATTEMPTS_MAX = 3;
const UNAVAILABLE = [502, 503, 504]; // the instance, or a proxy before it, cannot serve now
const REPEATABLE = ['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE'];
const LATE = ['UND_ERR_CONNECT_TIMEOUT', 'ETIMEDOUT', 'UND_ERR_HEADERS_TIMEOUT', 'UND_ERR_BODY_TIMEOUT'];
/**
 * A response is read up to this size before the program asks for its body. So the call to an endpoint also ends if the
 * program only looks at the status.
 */
const READ_AHEAD = new ByteLengthQueuingStrategy({ highWaterMark: 65_536 });

/** Limits the retries of one service to a fifth of its requests, as the retry budget of Finagle does. */
export class RetryBudget {
  #fifths = 50; // whole numbers, since sums of 0.2 are not exact

  earn() {
    this.#fifths = Math.min(this.#fifths + 1, 500);
  }

  get isEmpty() {
    return this.#fifths < 5;
  }

  spend() {
    this.#fifths -= 5;
  }
}

/**
 * Sends requests without the name of a service unchanged. `index.d.ts` documents the arguments. `redirects` is how many
 * were followed before.
 */
export async function fetchByName(finder, input, init, how, redirects = 0) {
  const text = String(input?.url ?? input);
  const service = serviceIn(text);
  if (service === null) {
    const response = await fetch(input, init);
    return redirects ? located(response, response.url, true) : response;
  }
  const url = new URL(text);
  const options = input?.url ? await optionsOf(new Request(input, init), init) : (init ?? {});
  const { balancer, retries } = await unlessAborted(options.signal, finder.find(service));
  const response = await send(balancer, retries, { url, options, how: { ...how, secure: url.protocol === 'https:' } });
  const next = afterRedirect(response, url, options);
  if (!next) return located(response, url.href, redirects > 0);
  response.body?.cancel().catch(() => {});
  if (redirects === REDIRECTS_MAX) throw new TypeError('fetch failed', { cause: new Error('there are too many redirects') });
  return fetchByName(finder, next.url, next.options, how, redirects + 1);
}

/** Only `fetch` can set these fields of a response, so they become properties of the object, and of its clones. */
function located(response, url, redirected) {
  const clone = () => located(Response.prototype.clone.call(response), url, redirected);
  return Object.defineProperties(response, { url: { value: url }, redirected: { value: redirected }, clone: { value: clone } });
}

/** The service that a URL names; null if its host has a dot, a colon or a port, or is `localhost`. */
export function serviceIn(text) {
  const { protocol, hostname } = new URL(text);
  const hasPort = /^[^/]*\/\/[^/?#]*:\d*([/?#]|$)/.test(text); // URL does not tell if it is the default port
  const isName = /^https?:$/.test(protocol) && !/[.:]/.test(hostname) && !hasPort && hostname !== 'localhost';
  return isName ? domainToUnicode(hostname) : null;
}

/**
 * The options of a request, which can be changed. The body of a `Request` is always a stream. It is read first, so that
 * it can be sent again.
 */
async function optionsOf(request, init) {
  const { method, headers, signal, redirect, integrity } = request;
  const mustRead = request.body && !isStream(init?.body);
  const body = mustRead ? await unlessAborted(signal, request.arrayBuffer()) : request.body;
  return { ...init, method, headers, body, signal, redirect, integrity, duplex: 'half' };
}

/** Whether a body can be read only once. */
function isStream(body) {
  return typeof body?.[Symbol.asyncIterator] === 'function';
}

/** The result of a promise. Rejects as soon as the signal is aborted. */
async function unlessAborted(signal, promise) {
  if (!signal) return promise;
  let abort;
  const aborted = new Promise((_, reject) => {
    abort = () => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
  });
  return Promise.race([promise, aborted]).finally(() => signal.removeEventListener('abort', abort));
}

async function send(balancer, retries, { url, options, how }) {
  const tried = [];
  let call = balancer.call(how);
  retries.earn();
  for (;;) {
    tried.push(call.endpoint.id);
    const { response, error, mayRepeat } = await attempt(call, url, options);
    const isLast = !mayRepeat || tried.length === ATTEMPTS_MAX || retries.isEmpty;
    call = isLast ? null : balancer.call({ ...how, tried });
    if (!call && response) return response;
    if (!call) throw error;
    retries.spend();
    response?.body?.cancel().catch(() => {}); // the next response replaces it
  }
}

/** Sends the request to the endpoint of the call. The result has a `response` or an `error`. */
async function attempt(call, url, options) {
  try {
    const response = await fetch(urlAt(call.endpoint, url), { ...options, redirect: options.redirect === 'error' ? 'error' : 'manual' });
    if (!UNAVAILABLE.includes(response.status)) return { response: tracked(response, call, options.signal) };
    call.end('timeout');
    return { response, mayRepeat: isRepeatable(options) };
  } catch (error) {
    const outcome = outcomeOf(error, options.signal);
    call.end(outcome);
    return { error, mayRepeat: outcome !== 'cancelled' && isRepeatable(options, error) };
  }
}

function urlAt({ address, port, securePort }, url) {
  const found = new URL(url);
  found.hostname = isIPv6(address) ? `[${address}]` : address;
  found.port = url.protocol === 'https:' ? securePort : port;
  return found;
}

/** What an error of `fetch` says about the endpoint. */
function outcomeOf(error, signal) {
  if (signal?.aborted) return signal.reason?.name === 'TimeoutError' ? 'timeout' : 'cancelled';
  if (isUnusable(error?.cause)) return 'network_error';
  const code = error?.cause?.code;
  if (!code) return 'cancelled'; // not an error of the network: an argument is wrong, or the body of the program failed
  return LATE.includes(code) ? 'timeout' : 'network_error';
}

function isRepeatable({ method = 'GET', body, signal }, error) {
  if (isStream(body) || signal?.aborted) return false;
  return isUnconnected(error?.cause) || REPEATABLE.includes(method.toUpperCase());
}

function isUnconnected(cause) {
  const { code, syscall } = cause?.errors?.[0] ?? cause ?? {}; // a host name with several addresses has several errors
  return syscall === 'connect' || syscall === 'getaddrinfo' || code === 'UND_ERR_CONNECT_TIMEOUT' || isUnusable(cause);
}

/** `fetch` does not connect to some ports, such as 6000. Its error has no code. */
function isUnusable(cause) {
  return cause?.message === 'bad port';
}

/** Cancels responses that the program has forgotten, so that their connections become free. */
const forgotten = new FinalizationRegistry((reader) => reader.cancel().catch(() => {}));

/** The same response. Ends the call when its last byte has arrived, or when it breaks. */
function tracked(response, call, signal) {
  if (!response.body) {
    call.end('success');
    return response;
  }
  const reader = response.body.getReader();
  const source = {
    async pull(controller) {
      try {
        const { done, value } = await reader.read();
        if (!done) return controller.enqueue(value);
        call.end('success');
        return controller.close();
      } catch (error) {
        call.end(outcomeOf(error, signal));
        throw error;
      }
    },
    cancel(reason) {
      call.end('success');
      return reader.cancel(reason);
    },
  };
  const body = new ReadableStream(source, READ_AHEAD);
  forgotten.register(body, reader);
  return new Response(body, response);
}
