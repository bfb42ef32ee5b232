/** Sends a request to one endpoint, within the time limits, and finds out whose fault a failure is. */
import dns from 'node:dns';
import { isIP, isIPv6 } from 'node:net';
import { countConnections, isConnecting, originOf, WrongName } from './connections.js';
import { flatHeaders } from './handlers.js';

/** @typedef {import('../../index.js').Outcome} Outcome */
/** @typedef {import('./handlers.js').Handler} Handler */
/** @typedef {Pick<import('../../index.js').Client, 'settings'|'clock'>} Timing */
/**
 * @typedef {object} Listener
 * @property {(status: number, headers: any[], resume: () => void, text: string) => void} onHeaders
 *   `headers` has names and values in turn
 * @property {(chunk: Uint8Array) => boolean} onData false pauses the response until `resume` is called
 * @property {() => void} onComplete
 * @property {(outcome: Outcome, error: any) => void} onFailure
 */

const LATE = ['ETIMEDOUT', 'UND_ERR_HEADERS_TIMEOUT', 'UND_ERR_BODY_TIMEOUT'];
const OF_THE_CALLER = [
  ...['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'EADDRINUSE', 'EADDRNOTAVAIL'],
  ...['UND_ERR_INVALID_ARG', 'UND_ERR_NOT_SUPPORTED', 'UND_ERR_REQ_CONTENT_LENGTH_MISMATCH'],
  ...['UND_ERR_CLOSED', 'UND_ERR_DESTROYED', 'UND_ERR_RES_EXCEEDED_MAX_SIZE'],
];

export class Attempt {
  /** Of the endpoint. */
  origin = '';
  #endpoint;
  #url;
  #timing;
  #listener;
  /** @type {((reason?: any) => void)|null} null until there is a connection */
  #abort = null;
  #isOver = false;
  #endConnectLimit = () => {};
  #endAttemptLimit = () => {};

  /**
   * @param {import('../../index.js').Endpoint} endpoint
   * @param {URL} url of the service
   * @param {Timing} timing
   * @param {Listener} listener
   */
  constructor(endpoint, url, timing, listener) {
    this.#endpoint = endpoint;
    this.#url = url;
    this.#timing = timing;
    this.#listener = listener;
  }

  /** @param {(origin: string, handler: Handler) => void} send */
  begin(send) {
    const { settings, clock } = this.#timing;
    const ms = settings.attemptTimeoutMs;
    const late = () => this.#fail(timeoutError(`no response within ${ms} ms`, 'UND_ERR_HEADERS_TIMEOUT'));
    if (ms) this.#endAttemptLimit = clock.after(ms, late);
    countConnections();
    try {
      this.origin = originOf(this.#endpoint, this.#url);
      send(this.origin, this.#handler());
      if (!this.#abort && !this.#isOver) this.#limitConnecting();
    } catch (error) {
      this.#fail(error);
    }
  }

  /**
   * Ends the request at once. The listener gets nothing more.
   * @param {unknown} [reason]
   */
  abort(reason) {
    this.#finish();
    this.#abort?.(reason);
  }

  /** As `abort`, but keeps the connection if the rest of the response has already arrived. */
  discard() {
    this.#finish();
    setImmediate(() => this.#abort?.());
  }

  #finish() {
    this.#isOver = true;
    this.#endConnectLimit();
    this.#endAttemptLimit();
  }

  /** @returns {Handler} */
  #handler() {
    return {
      onRequestStart: (controller) => {
        if (this.#isOver) return controller.abort();
        this.#abort = (reason) => controller.abort(reason);
        this.#endConnectLimit();
      },
      onResponseStart: (controller, status, headers, text) => {
        if (this.#isOver || status < 200) return;
        this.#endAttemptLimit();
        const raw = Array.isArray(controller.rawHeaders) ? controller.rawHeaders : headers;
        this.#listener.onHeaders(status, flatHeaders(raw), () => controller.resume(), text);
      },
      onResponseData: (controller, chunk) => {
        if (!this.#isOver && !this.#listener.onData(chunk)) controller.pause();
      },
      onResponseEnd: () => {
        this.#abort = null;
        if (this.#isOver) return;
        this.#finish();
        this.#listener.onComplete();
      },
      onResponseError: (_, error) => this.#fail(error),
    };
  }

  #limitConnecting() {
    const { settings, clock } = this.#timing;
    const ms = settings.callConnectTimeoutMs;
    const due = clock.now() + ms;
    const check = () => {
      if (!isConnecting(this.origin)) this.#limitConnecting();
      else this.#fail(timeoutError(`not connected to ${this.origin} within ${ms} ms`, 'UND_ERR_CONNECT_TIMEOUT'));
    };
    // A slow name service is no fault of the instance, so the connection also gets the time that a lookup takes.
    const address = String(this.#endpoint.address);
    const afterLookup = () => dns.lookup(address, () => this.#isOver || this.#abort || check());
    this.#endConnectLimit = clock.after(ms, () => {
      // If the program has blocked the event loop, the connection gets that time back.
      this.#endConnectLimit = clock.after(Math.min(clock.now() - due, ms), isIP(address) ? check : afterLookup);
    });
  }

  /** @param {any} error */
  #fail(error) {
    if (this.#isOver) return;
    const outcome = this.#outcomeOf(error);
    this.abort(error);
    this.#listener.onFailure(outcome, error instanceof WrongName ? error.cause : error);
  }

  /**
   * @param {any} error
   * @returns {Outcome}
   */
  #outcomeOf(error) {
    const { code, address } = error?.errors?.[0] ?? error ?? {}; // a host name has an error for each address
    const lacksIPv6 = code === 'EADDRNOTAVAIL' && isIPv6(String(address)); // other instances may have IPv4
    if (OF_THE_CALLER.includes(code) && !lacksIPv6) return 'caller_error';
    if (!this.#abort) return code || error instanceof WrongName ? 'not_sent' : 'caller_error';
    return LATE.includes(code) ? 'timeout' : 'network_error';
  }
}

/**
 * @param {string} message
 * @param {string} code the one that `fetch` has for its own time limit
 */
function timeoutError(message, code) {
  return Object.assign(new Error(message), { code });
}
