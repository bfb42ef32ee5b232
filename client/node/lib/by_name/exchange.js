/** One request to a service: picks an endpoint, tries another one if that is safe, and reports each outcome. */
import { Attempt } from './attempt.js';
import { dispatcherFor } from './connections.js';
import { Controller, headersByName } from './handlers.js';

/** @typedef {import('../../index.js').Call} Call */
/** @typedef {import('../../index.js').Outcome} Outcome */
/** @typedef {import('./handlers.js').Handler} Handler */

/**
 * What all requests of one `fetch` share. There are several after redirects.
 * @typedef {object} Fetch
 * @property {import('./attempt.js').Timing} timing
 * @property {import('../../index.js').PickOptions} [how] the options for picking
 * @property {AbortSignal|null} signal
 * @property {boolean} isStreamed whether the program has given the body as a stream
 * @property {boolean} follows whether `fetch` follows redirects
 * @property {string|null} redirectedTo the id of the instance that has redirected to its own address
 * @property {unknown} [error] why the exchange has failed. Under Jest, `fetch` keeps only the text of it
 */

const ATTEMPTS_MAX = 3;
const UNSENT_ATTEMPTS_MAX = 10; // including those that did not reach an instance
const UNAVAILABLE = [502, 503, 504]; // the instance, or a proxy before it, cannot serve now
const REDIRECTS = [301, 302, 303, 307, 308];
const REPEATABLE = ['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE'];
const RETRIED = ['not_sent', 'timeout', 'network_error'];
const KEPT_BODY_BYTES_MAX = 64 * 1024 * 1024;
/** So much of a response is read before the program asks for it. So a call also ends if only its status is used. */
const READ_AHEAD_BYTES = 65_536;
/** As in the reason with which `fetch` cancels a response that the program has forgotten. */
const FORGOTTEN = 'garbage collected';

let lastUrl = new URL('http://none'); // parsing a URL is slow, and nobody changes this one

export class Exchange {
  #fetch;
  #request;
  #url;
  #handler;
  #controller = new Controller((reason) => this.#onAbort(reason));
  #dispatcher;
  #body;
  /** @type {any} the balancer and the retry budget */
  #service = null;
  /** @type {{call: Call, attempt: Attempt}|null} */
  #current = null;
  /** @type {string[]} */
  #tried = [];
  #sent = 0;
  #hasResponse = false;
  /** @type {Outcome} if nothing goes wrong with the response */
  #success = 'success';
  #isPaused = false; // until the program reads more of the response
  #awaitsBody = false; // the program has yet to give the next piece of the request's body
  #isOver = false;

  /**
   * @param {Fetch} fetch
   * @param {{origin: string, method: string, headers: Record<string, string>, body: any}} request
   * @param {Handler} handler of `fetch`
   * @param {import('./connections.js').Dispatcher} dispatcher of the program
   */
  constructor(fetch, request, handler, dispatcher) {
    const { headers } = request; // `fetch` makes them for this request
    let bytes = NaN;
    for (const name in headers) {
      if (name.toLowerCase() === 'content-length') bytes = Number(headers[name]);
      if (name.toLowerCase() === 'proxy-authorization') delete headers[name];
    }
    this.#fetch = fetch;
    const body = typeof request.body?.next === 'function' ? this.#watched(request.body) : request.body;
    this.#request = body === request.body ? request : { ...request, body };
    if (lastUrl.origin !== request.origin) lastUrl = new URL(request.origin);
    this.#url = lastUrl;
    this.#handler = handler;
    this.#dispatcher = dispatcher;
    const mayKeep = !request.body || (!fetch.isStreamed && bytes <= KEPT_BODY_BYTES_MAX);
    this.#body = mayKeep ? repeatable(body) : null;
  }

  /** @param {AsyncIterable<Uint8Array>} body */
  async *#watched(body) {
    this.#awaitsBody = true;
    for await (const chunk of body) {
      this.#awaitsBody = false;
      yield chunk;
      this.#awaitsBody = true;
    }
    this.#awaitsBody = false;
  }

  /** @param {Promise<any>} found resolves to the balancer and the retry budget of the service */
  async run(found) {
    this.#handler.onRequestStart(this.#controller, {});
    try {
      const { balancer, retries } = (this.#service = await found);
      if (this.#isOver) return;
      const same = balancer.target(this.#fetch.redirectedTo);
      this.#fetch.redirectedTo = null;
      const call = same ? balancer.begin(same) : balancer.call(this.#how());
      retries.earn();
      if (same) this.#service = null; // no other instance may get this request
      this.#send(call);
    } catch (error) {
      this.#giveUp(error);
    }
  }

  #how() {
    const { policy, key, metadata } = this.#fetch.how ?? {};
    return { policy, key, metadata, secure: this.#url.protocol === 'https:', tried: this.#tried };
  }

  /** @param {Call} call */
  #send(call) {
    let bytes = 0;
    /** @type {Attempt} */
    const attempt = new Attempt(call.endpoint, this.#url, this.#fetch.timing, {
      onHeaders: (status, headers, resume, text) => {
        call.responded(status);
        if (status >= 500) call.end(outcomeOfError(status));
        if (UNAVAILABLE.includes(status) && this.#retry('timeout')) return attempt.discard();
        if (REDIRECTS.includes(status) && this.#fetch.follows) this.#follow(headers, call, attempt);
        this.#hasResponse = true;
        if (status >= 400) this.#success = 'rejected';
        this.#controller.beginResponse(headers, () => {
          this.#isPaused = false;
          resume();
        });
        this.#handler.onResponseStart(this.#controller, status, headersByName(headers), text);
      },
      onData: (chunk) => {
        bytes += chunk.length;
        this.#handler.onResponseData(this.#controller, chunk);
        this.#isPaused = this.#controller.paused && bytes > READ_AHEAD_BYTES;
        return !this.#isPaused;
      },
      onComplete: () => {
        call.end(this.#success);
        this.#isOver = true;
        this.#handler.onResponseEnd(this.#controller, {});
      },
      onFailure: (failure, error) => {
        let outcome = failure === 'timeout' && this.#awaitsBody ? 'caller_error' : failure;
        // An interceptor of the program's dispatcher, such as undici's `responseError`, has made the response an error.
        if (outcome === 'network_error' && error?.statusCode >= 400) {
          call.responded(error.statusCode);
          outcome = outcomeOfError(error.statusCode);
        }
        call.end(outcome);
        if (!this.#retry(outcome)) this.#giveUp(error);
      },
    });
    this.#current = { call, attempt };
    this.#tried.push(call.endpoint.id);
    attempt.begin((origin, handler) => {
      const request = Object.assign({}, this.#request, { origin, body: this.#body?.() ?? this.#request.body });
      dispatcherFor(this.#dispatcher, call.endpoint, this.#url).dispatch(request, handler);
    });
  }

  /**
   * Sends the request to another endpoint if the rules allow it, and returns whether it did.
   * @param {Outcome} outcome of the last attempt
   */
  #retry(outcome) {
    if (!this.#service || this.#hasResponse || !RETRIED.includes(outcome)) return false;
    const { balancer, retries } = this.#service;
    const isFree = outcome === 'not_sent';
    if (!isFree) this.#sent += 1;
    const isSafe = this.#body && REPEATABLE.includes(this.#request.method);
    const mayRetry = isFree || (isSafe && this.#sent < ATTEMPTS_MAX && !retries.isEmpty);
    const call = mayRetry && this.#tried.length < UNSENT_ATTEMPTS_MAX && balancer.call(this.#how());
    if (!call) return false;
    if (!isFree) retries.spend();
    this.#send(call);
    return true;
  }

  /**
   * `fetch` drops credentials if a redirect leads to another origin. So if an instance redirects to its own address,
   * `fetch` gets the name of the service instead, and the next request goes to that instance.
   * @param {any[]} headers are changed
   * @param {Call} call
   * @param {Attempt} attempt
   */
  #follow(headers, call, { origin }) {
    const at = 1 + headers.findIndex((name, index) => index % 2 === 0 && String(name).toLowerCase() === 'location');
    if (!at) return;
    call.end('success'); // `fetch` does not read the body
    const location = headers[at].toString('latin1');
    const [authority] = /^(https?:)?\/\/[^/?#]*/i.exec(location) ?? [];
    if (!authority || originIn(authority, this.#url) !== origin) return;
    headers[at] = Buffer.from(this.#url.origin + location.slice(authority.length), 'latin1');
    this.#fetch.redirectedTo = call.endpoint.id;
  }

  /**
   * `fetch` ends the request: because of the signal, because it cannot read the request's body or decode that of the
   * response, or because the program has cancelled the response.
   * @param {any} reason
   */
  #onAbort(reason) {
    if (this.#isOver) return;
    const { signal } = this.#fetch;
    const isForgotten = typeof reason === 'string' && reason.includes(FORGOTTEN);
    /** @type {Outcome} */
    let outcome = this.#hasResponse && !isForgotten ? this.#success : 'caller_error';
    if (signal?.aborted) outcome = signal.reason?.name === 'TimeoutError' ? 'timeout' : 'cancelled';
    if (this.#isPaused || this.#awaitsBody) outcome = 'caller_error'; // the instance was waiting for the program
    this.#current?.call.end(outcome);
    this.#current?.attempt.abort(reason);
    this.#giveUp(reason ?? new DOMException('The operation was aborted.', 'AbortError'));
  }

  /** @param {unknown} error */
  #giveUp(error) {
    this.#fetch.error = error;
    if (this.#isOver) return;
    this.#isOver = true;
    this.#handler.onResponseError(this.#controller, error);
  }
}

/**
 * @param {number} status 400 or above
 * @returns {Outcome}
 */
function outcomeOfError(status) {
  if (status < 500) return 'rejected';
  return UNAVAILABLE.includes(status) ? 'timeout' : 'server_error';
}

/**
 * @param {string} text
 * @param {URL} base
 */
function originIn(text, base) {
  try {
    return new URL(text, base).origin;
  } catch {
    return ''; // `fetch` reports it
  }
}

/**
 * Returns a function that returns the body from its start. Keeps what was read.
 * @param {any} body
 */
function repeatable(body) {
  if (typeof body?.next !== 'function') return () => body;
  /** @type {Promise<IteratorResult<Uint8Array>>[]} */
  const reads = [];
  return async function* () {
    for (let at = 0; ; at += 1) {
      const { done, value } = await (reads[at] ??= body.next());
      if (done) return;
      yield value;
    }
  };
}
