/**
 * `fetch` for URLs whose host is the name of a service: `http://orders/path`. The real `fetch` gets this URL, and a
 * dispatcher that chooses the instance. So redirects, bodies and responses behave as they do with an address.
 * client/CONTRACT.md has the rules.
 */
import { domainToUnicode } from 'node:url';
import { globalDispatcher } from './by_name/connections.js';
import { Exchange } from './by_name/exchange.js';
import { MusterError } from './errors.js';

/** The `fetch` of these runtimes ignores the dispatcher, and would ask the name service for the service's name. */
const OTHER_RUNTIME = ['Bun', 'Deno'].find((name) => name in globalThis);

const ORIGIN = /^https?:\/\/[\w.:-]+(?=[/?#]|$)/;
const ORIGINS_MAX = 1024;
/** The results of `serviceIn` by origin, since parsing a URL is slow. */
const services = new Map();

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
 * Sends requests without the name of a service unchanged. `parts` has the `finder`, the `settings` and the `clock`.
 * `index.d.ts` documents the other arguments.
 */
export async function fetchByName(parts, input, init, how) {
  if (serviceIn(String(input?.url ?? input)) === null) return fetch(input, init);
  if (OTHER_RUNTIME) {
    const advice = 'get an endpoint with client.service(name).call(), and fetch its address';
    throw new MusterError(`client.fetch cannot call a service by name under ${OTHER_RUNTIME}, whose fetch has no dispatcher; ${advice}`, 'ERR_MUSTER_RUNTIME');
  }
  const dispatcher = new Dispatcher(init?.dispatcher, {
    timing: parts,
    how,
    signal: init?.signal === undefined ? input.signal : init.signal,
    isStreamed: typeof init?.body?.[Symbol.asyncIterator] === 'function',
    follows: (init?.redirect ?? input.redirect ?? 'follow') === 'follow',
    redirectedTo: null,
  });
  // The fields of a Request are not enumerable.
  const get = (target, name) => (name === 'dispatcher' ? dispatcher : target[name]);
  const options = init instanceof Request ? new Proxy(init, { get }) : { ...init, dispatcher };
  try {
    return await fetch(input, options);
  } catch (error) {
    throw dispatcher.shared.error instanceof MusterError ? dispatcher.shared.error : error;
  }
}

/** The dispatcher for one `fetch` and its redirects. `own` is that of the program, if it has given one. */
class Dispatcher {
  hasLeft = false; // a host that is not a service must not lead requests to services

  constructor(own, shared) {
    this.own = own;
    this.shared = shared;
  }

  dispatch(request, handler) {
    const lower = this.own ?? globalDispatcher();
    const host = this.hasLeft ? null : serviceAt(request.origin);
    this.hasLeft = host === null;
    if (this.hasLeft) return lower.dispatch(request, handler);
    const { finder, settings } = this.shared.timing;
    const service = Object.hasOwn(settings.aliases, host) ? settings.aliases[host] : host;
    new Exchange(this.shared, request, handler, lower).run(finder.find(service));
    return true;
  }

  get isMockActive() {
    return (this.own ?? globalDispatcher()).isMockActive;
  }
}

/** The service that a URL names; null if its host has a dot, a colon or a port, or is `localhost`. */
export function serviceIn(text) {
  const origin = ORIGIN.exec(text)?.[0];
  return origin ? serviceAt(origin) : parsedService(text);
}

function serviceAt(origin) {
  if (services.size >= ORIGINS_MAX) services.clear();
  if (!services.has(origin)) services.set(origin, parsedService(origin));
  return services.get(origin);
}

function parsedService(text) {
  const { protocol, hostname } = new URL(text);
  const hasPort = /^[^/]*\/\/[^/?#]*:\d*([/?#]|$)/.test(text); // URL does not tell if it is the default port
  const isName = /^https?:$/.test(protocol) && !/[.:]/.test(hostname) && !hasPort && hostname !== 'localhost';
  return isName ? domainToUnicode(hostname) : null;
}
