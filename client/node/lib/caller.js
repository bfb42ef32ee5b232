/** Sends a request to the cluster: to one node after another, until one responds. */
import { Token } from './credentials.js';
import { RefusedError, UnavailableError } from './errors.js';
import { OwnNames } from './own_names.js';

const ATTEMPTS_MAX = 3;
const PROBLEM = 'urn:muster:problem:';
const DISCOVERY_PATH = '/v1/peers'; // it tells nothing of an outage: a proxy may block it, and a starting node serves it
const NODES_SHOWN = 3;
const WARNINGS_APART_MS = 60_000; // one denied request and one failed handshake cause a warning in this time
const OUTAGES_MAX = 3; // and so many outages

/**
 * A response of a muster node: a success, or a problem document.
 * @typedef {object} ApiResponse
 * @property {string} node
 * @property {number} status
 * @property {Record<string, string>} headers
 * @property {any} document null if the body is empty or not JSON
 * @property {string} kind the type of the problem document without its prefix; empty if it is not such a document
 * @property {boolean} isIsolated the node reaches less than half of its peers
 */

/**
 * @typedef {object} Ask
 * @property {unknown} [document] the body
 * @property {string} [tag] for If-None-Match
 * @property {string[]} [kinds] problems of these kinds are returned as a response, not thrown
 * @property {(document: any) => any} [read] converts the document of each 2xx; if it throws, another node is asked
 * @property {string|null} [only] the only node to ask
 * @property {number} [deadline] the monotonic time at which the request must end
 * @property {() => boolean} [giveUp] called before each attempt; if it returns true, the request ends
 */

/**
 * Counts requests and responses. Calls `onResponse` after each response of a node. Calls `onWarning` if a node
 * denies access or a TLS handshake fails, and `onOutage` with a text when an outage begins or ends.
 */
export class Caller {
  counts = { requests: 0, failures: 0, notModified: 0, polls: 0, streams: 0, changes: 0, renewals: 0, registrations: 0 };
  lastError = null;
  onResponse = () => {};
  onWarning = () => {};
  onOutage = () => {};
  listAges = () => [];
  #settings;
  #transport;
  #clock;
  #token;
  #warnAt = { denial: -Infinity, handshake: -Infinity };
  #responses = 0;
  #failing = new Set(); // the methods that have failed in this outage
  #outageSince = null; // set while the log says that no node responds
  #outages = Array(OUTAGES_MAX).fill(-Infinity); // when the last ones were logged

  constructor(settings, nodes, transport, clock) {
    this.nodes = nodes;
    this.ownNames = new OwnNames(settings.callerName);
    this.#settings = settings;
    this.#transport = transport;
    this.#clock = clock;
    this.#token = new Token(settings);
  }

  /** Whether `open` works. A transport of the program may lack it. */
  get canOpen() {
    return typeof this.#transport.open === 'function';
  }

  /**
   * Resolves to the first success, or to a problem whose kind is in `kinds`. Rejects with RefusedError for any other
   * problem, and with UnavailableError if no node responded or allowed the request.
   * @param {string} method
   * @param {string} path
   * @param {Ask} how
   * @returns {Promise<ApiResponse>}
   */
  async ask(method, path, how = {}) {
    const { only = null, deadline = Infinity, giveUp = () => false } = how;
    const tried = new Set();
    const responses = this.#responses;
    let isolated = null;
    let reason = '';
    let lastDenial = '';
    for (let left = only ? 1 : ATTEMPTS_MAX; left > 0; left -= 1) {
      const node = only ?? this.nodes.next(tried, left === 1);
      const time = deadline - this.#clock.now();
      if (isolated && !(node && this.nodes.isUsable(node))) break;
      if (giveUp() || time <= 0) {
        reason = reason && `${reason}, and no time was left for another node`;
        break;
      }
      if (node === null || this.nodes.mustWait(node)) {
        reason ||= 'every node sent Retry-After, so the client must wait';
        break;
      }
      const share = time / (only ? 1 : Math.min(left, this.nodes.countBeside(tried)));
      tried.add(node);
      const response = await this.#askOne(node, method, path, how, share).catch((error) => {
        if (error instanceof Denial) lastDenial = error.message;
        else reason = error.message;
      });
      if (response && !response.isIsolated) return accepted(response, how.kinds);
      isolated ??= response;
    }
    if (isolated) return accepted(isolated, how.kinds);
    if (lastDenial) throw new UnavailableError(lastDenial);
    const error = new UnavailableError(
      `no node responded to ${method} ${path} (${reason || 'no time was left'}); check that one of ` +
        `${this.nodes.order.slice(0, NODES_SHOWN).join(', ')} runs and can be reached`,
    );
    const isNeeded = !only && path !== DISCOVERY_PATH;
    if (tried.size && isNeeded && !giveUp() && responses === this.#responses) this.#beginOutage(method, error);
    throw error;
  }

  #beginOutage(method, error) {
    this.#failing.add(method);
    const now = this.#clock.now();
    if (this.#outageSince !== null || now < this.#outages[0] + WARNINGS_APART_MS) return;
    this.#outageSince = now;
    this.#outages = [...this.#outages.slice(1), now];
    const isExplained = !this.#responses && now < this.#warnAt.handshake; // that warning says more
    if (!isExplained) this.onOutage(`${error.message}. The client continues to try${this.#ageOfLists()}`);
  }

  #endOutage(method, node) {
    this.#responses += 1;
    if (!this.#failing.has(method)) return;
    this.#failing.clear();
    if (this.#outageSince === null) return;
    const seconds = Math.floor((this.#clock.now() - this.#outageSince) / 1000);
    this.#outageSince = null;
    this.onOutage(`${node} responds, after ${seconds} s without a response of any node${this.#ageOfLists()}`);
  }

  #ageOfLists() {
    const ages = this.listAges().filter((age) => age !== null);
    return ages.length ? `; the oldest list is ${Math.floor(Math.max(...ages) / 1000)} s old` : '';
  }

  /** Rejects if the node fails, or denies access. */
  async #askOne(node, method, path, { document, tag, kinds = [], read }, time) {
    const headers = { Accept: 'application/json', ...this.#token.headers() };
    const body = document === undefined ? null : JSON.stringify(document);
    if (body !== null) headers['Content-Type'] = 'application/json';
    if (tag) headers['If-None-Match'] = tag;
    if (method === 'GET') Object.assign(headers, this.ownNames.headers());
    this.counts.requests += 1;
    const began = this.#clock.now();
    this.nodes.asked(node);
    let raw = null;
    let response;
    try {
      raw = await this.#transport.request({
        method,
        node,
        path,
        headers,
        body,
        connectMs: this.#settings.connectTimeoutMs,
        totalMs: Math.min(this.#settings.requestTimeoutMs, time),
        isInBackground: true, // a program that waits for the result has a timer, which keeps it running
      });
      response = classify(node, raw, Boolean(tag), read);
    } catch (error) {
      this.failed(node, began, error, [429, 503].includes(raw?.status) ? raw.headers['retry-after'] : undefined);
      throw error;
    }
    this.nodes.succeeded(node);
    if (response.isIsolated) this.nodes.failed(node, began); // the quarantine does not grow if this happens again
    if (response.status === 403 && !kinds.includes(response.kind)) {
      throw this.#record(new Denial(node, response.status, response.document)); // no quarantine: the token may allow other requests
    }
    if (path !== DISCOVERY_PATH) this.#endOutage(method, node);
    this.onResponse();
    return response;
  }

  /** Makes one attempt, whose result says nothing about the node. Resolves to the status, or to null without a response. */
  async postHint(path, document) {
    const node = this.nodes.next();
    if (node === null) return null;
    const { connectTimeoutMs: connectMs, requestTimeoutMs: totalMs } = this.#settings;
    this.counts.requests += 1;
    try {
      const headers = { Accept: 'application/json', 'Content-Type': 'application/json', ...this.#token.headers() };
      const call = { method: 'POST', node, path, headers, body: JSON.stringify(document), connectMs, totalMs };
      return (await this.#transport.request({ ...call, isInBackground: true, isOnce: true })).status;
    } catch {
      return null;
    }
  }

  /**
   * Resolves to a response that arrives piece by piece, or to null if there is none. A node that refuses the request may
   * still serve others, so this does not count as a failure.
   * @returns {Promise<import('./transport.js').Opened|null>}
   */
  async open(node, path, streamHeaders) {
    const headers = { ...streamHeaders, ...this.#token.headers(), ...this.ownNames.headers() };
    const { connectTimeoutMs: connectMs, requestTimeoutMs: totalMs } = this.#settings;
    this.counts.requests += 1;
    const began = this.#clock.now();
    try {
      const opened = await this.#transport.open({ method: 'GET', node, path, headers, body: null, connectMs, totalMs });
      if (opened.pieces.statusCode === 200) {
        this.nodes.succeeded(node);
        this.#endOutage('GET', node);
        return opened;
      }
      opened.close();
    } catch (error) {
      this.failed(node, began, error);
    }
    return null;
  }

  /**
   * Records that a request to this node has failed.
   * @param {string} node
   * @param {number} began when it was sent
   * @param {Error} error
   * @param {string|undefined} [retryAfter] the header of a 429 or 503
   */
  failed(node, began, error, retryAfter) {
    this.counts.failures += 1;
    this.nodes.failed(node, began, retryAfter);
    this.#record(error);
  }

  #record(error) {
    this.lastError = error.message;
    const kind = error.isOfTls ? 'handshake' : error instanceof Denial && 'denial';
    if (kind && this.#clock.now() >= this.#warnAt[kind]) {
      this.#warnAt[kind] = this.#clock.now() + WARNINGS_APART_MS;
      this.onWarning(error);
    }
    return error;
  }
}

/** One node responded with 401 or 403. */
class Denial extends Error {
  constructor(node, status, document) {
    super(`${node}: denied access (${status}${detailOf(document)}); check the client's token and its roles`);
  }
}

function detailOf(document) {
  return typeof document?.detail === 'string' ? ` ${document.detail}` : '';
}

/** Returns the response. Throws RefusedError for a problem whose kind is not in `kinds`. */
export function accepted(response, kinds = []) {
  const { status, kind, document } = response;
  if (status < 400 || kinds.includes(kind)) return response;
  const text = (name) => (typeof document?.[name] === 'string' ? document[name] : null);
  const error = new RefusedError(status, kind, text('detail') ?? 'the node gave no reason', text('field'));
  error.replacement = text('replacement');
  throw error;
}

/** Throws if the response counts as a failure of the node. */
export function classify(node, { status, headers, body }, tagged, read = (document) => document) {
  let document = null;
  try {
    if (body.length) document = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch {
    if (status < 400) throw new Error(`${node}: the response is not JSON; check that this is a muster node`);
  }
  const type = status >= 400 && typeof document?.type === 'string' ? document.type : '';
  const known = type.startsWith(PROBLEM);
  const kind = known ? type.slice(PROBLEM.length) : '';
  if (status < 200 || (status >= 300 && status < 400 && !(status === 304 && tagged))) {
    throw new Error(`${node}: responded with ${status}; check that this is the URL of a muster node`);
  }
  if (status === 401 || (status === 403 && kind !== 'forbidden')) throw new Denial(node, status, document);
  // The parameters come from the client, not from the program. A node that does not know one of them is older than the
  // client, so the client asks another node.
  const older = status === 400 && kind === 'invalid-parameter';
  if ([408, 429].includes(status) || status >= 500 || ([404, 409, 410].includes(status) && !known) || older) {
    throw new Error(`${node}: responded with ${status}${detailOf(document)}`);
  }
  try {
    if (status < 300) document = read(document);
  } catch (error) {
    throw new Error(`${node}: ${error.message}`);
  }
  return { node, status, headers, document, kind, isIsolated: headers['muster-isolated'] === 'true' };
}
