/**
 * Connections to instances have the settings of the program's dispatcher. undici, which implements `fetch`, has no
 * public way to change one setting of a dispatcher, so this reads its fields. One that lacks them is used as it is.
 */
import { subscribe } from 'node:diagnostics_channel';
import { isIP, isIPv4, isIPv6 } from 'node:net';
import tls from 'node:tls';
import { runInThisContext } from 'node:vm';

/** @typedef {{dispatch: (request: any, handler: any) => unknown, isMockActive?: boolean}} Dispatcher */
/** @typedef {import('../../index.js').Endpoint} Endpoint */

const DNS_NAME = /^(?=.{1,253}$)[\w-]+(\.[\w-]+)*$/;
const GLOBAL_DISPATCHER = Symbol.for('undici.globalDispatcher.2');
const MAIN_GLOBAL = runInThisContext('globalThis'); // Jest gives a test another one, but the same `fetch`
const COPIES_MAX = 4096; // of one dispatcher; the idle connections of a dropped copy close by themselves

/** @type {WeakMap<Dispatcher, Dispatcher>} */
const withoutProxy = new WeakMap();
/** @type {WeakMap<Dispatcher, Map<string, Dispatcher>>} copies for TLS, by the names that they accept */
const copies = new WeakMap();
/** @type {Map<string, number>|null} how many connections are being opened, by origin */
let opening = null;

/**
 * The dispatcher that `fetch` uses by default.
 * @returns {Dispatcher}
 */
export function globalDispatcher() {
  return Reflect.get(globalThis, GLOBAL_DISPATCHER) ?? Reflect.get(MAIN_GLOBAL, GLOBAL_DISPATCHER);
}

/**
 * The dispatcher for a request to an endpoint.
 * @param {Dispatcher} dispatcher of the program
 * @param {Endpoint} endpoint
 * @param {URL} url of the service
 */
export function dispatcherFor(dispatcher, endpoint, url) {
  if (url.protocol !== 'https:') return direct(dispatcher);
  const hostName = String(endpoint.document.host_name ?? '').toLowerCase();
  const isDnsName = DNS_NAME.test(hostName) && !isIP(hostName);
  const names = isDnsName ? [hostName, url.hostname] : [url.hostname, hostName];
  return accepting(direct(dispatcher), [...names, String(endpoint.address)].filter(Boolean));
}

/**
 * The dispatcher, or one with the same trust settings if it uses a proxy.
 * @param {Dispatcher} dispatcher
 * @returns {Dispatcher}
 */
function direct(dispatcher) {
  if (!withoutProxy.has(dispatcher)) {
    const tunnel = field(dispatcher, 'proxy agent'); // of a ProxyAgent
    const copy = tunnel && new tunnel.constructor({ connect: field(dispatcher, 'request tls settings') });
    withoutProxy.set(dispatcher, copy ?? field(dispatcher, 'no proxy agent') ?? dispatcher);
  }
  return withoutProxy.get(dispatcher) ?? dispatcher;
}

/**
 * @param {object} object
 * @param {string} description of the field's symbol
 * @returns {any}
 */
function field(object, description) {
  const symbol = Object.getOwnPropertySymbols(object).find((one) => one.description === description);
  return symbol && Reflect.get(object, symbol);
}

/**
 * A copy of the dispatcher that accepts a certificate for any of these names, and sends the first one as SNI. Other
 * names get another copy, so they never share a connection.
 * @param {any} dispatcher
 * @param {string[]} names
 * @returns {Dispatcher}
 */
function accepting(dispatcher, names) {
  const options = field(dispatcher, 'options');
  const factory = field(dispatcher, 'factory');
  const isAgent = options && factory && dispatcher.dispatch === dispatcher.constructor.prototype.dispatch;
  if (!isAgent || typeof options.connect === 'function' || options.connect?.servername) return dispatcher;
  const known = copies.get(dispatcher) ?? new Map();
  copies.set(dispatcher, known);
  const key = names.join(' ');
  if (known.has(key)) return known.get(key);
  if (known.size >= COPIES_MAX) known.clear();
  const check = options.connect?.checkServerIdentity ?? tls.checkServerIdentity;
  /** @type {typeof tls.checkServerIdentity} */
  const checkServerIdentity = (_, certificate) => {
    const errors = names.map((name) => check(name, certificate));
    return errors.every(Boolean) ? new WrongName(errors[0]) : undefined;
  };
  const connect = { ...options.connect, servername: names[0], checkServerIdentity };
  return known.set(key, new dispatcher.constructor({ ...options, factory, connect })).get(key);
}

/** Hides the error about a certificate's names from undici, where it blocks all later requests of a connection slot. */
export class WrongName extends Error {
  /** @param {unknown} cause */
  constructor(cause) {
    super('the certificate is for other names', { cause });
  }
}

/**
 * @param {Endpoint} endpoint
 * @param {URL} url of the service
 */
export function originOf({ address, port, securePort }, { protocol }) {
  if (protocol === 'http:' && port !== 80 && isIPv4(String(address))) return `http://${address}:${port}`; // saves time
  const host = isIPv6(String(address)) ? `[${address}]` : address;
  return new URL(`${protocol}//${host}:${protocol === 'https:' ? securePort : port}`).origin;
}

/** Begins to count the connections that dispatchers are opening. */
export function countConnections() {
  if (opening) return;
  const counts = (opening = new Map());
  for (const [event, step] of Object.entries({ beforeConnect: 1, connected: -1, connectError: -1 })) {
    subscribe(`undici:client:${event}`, (/** @type {any} */ { connectParams: { protocol, host } }) => {
      const origin = `${protocol}//${host}`;
      const count = (counts.get(origin) ?? 0) + step;
      if (count > 0) counts.set(origin, count);
      else counts.delete(origin);
    });
  }
}

/**
 * False if requests only wait in a dispatcher, such as for one of a limited number of connections.
 * @param {string} origin
 */
export function isConnecting(origin) {
  return Boolean(opening?.has(origin));
}
