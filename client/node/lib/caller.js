/** Sends a request to the cluster: to one node after another, until one responds. */
import { Token } from './credentials.js';
import { RefusedError, UnavailableError } from './errors.js';

const ATTEMPTS_MAX = 3;
const PROBLEM = 'urn:muster:problem:';
const NODES_SHOWN = 3;
const DENIAL_WARNING_MS = 60_000; // one denied request causes a warning in this time
const TLS_WARNING_MS = 60_000; // and so does one failed handshake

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
 * @property {(response: ApiResponse) => string|null} [check] checks a successful response; returns an error
 *   text if another node must be asked
 * @property {string|null} [only] the only node to ask
 * @property {number} [deadline] the monotonic time at which the request must end
 * @property {() => boolean} [giveUp] called before each attempt; if it returns true, the request ends
 */

/**
 * Counts requests and responses. Calls `onResponse` after each response of a node. Calls `onWarning` if no node
 * responds to the first request, if a node denies access, or if a TLS handshake fails.
 */
export class Caller {
  counts = { requests: 0, failures: 0, not_modified: 0, polls: 0, streams: 0, changes: 0, renewals: 0, registrations: 0 };
  lastError = null;
  onResponse = () => {};
  onWarning = () => {};
  #settings;
  #transport;
  #clock;
  #token;
  #warnOfDenialAt = -Infinity;
  #warnOfTlsAt = -Infinity;
  #isNew = true; // no request has ended yet

  constructor(settings, nodes, transport, clock) {
    this.nodes = nodes;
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
      const { response, fault, isDenied } = await this.#askOne(node, method, path, how, share);
      if (response && !response.isIsolated) return accepted(response, how.kinds);
      if (response) isolated ??= response;
      else if (isDenied) lastDenial = fault;
      else reason = fault;
    }
    if (isolated) return accepted(isolated, how.kinds);
    if (lastDenial) throw new UnavailableError(lastDenial);
    const error = new UnavailableError(
      `no node responded to ${method} ${path} (${reason || 'no time was left'}); check that one of ` +
        `${this.nodes.order.slice(0, NODES_SHOWN).join(', ')} runs and can be reached`,
    );
    if (this.#isNew) this.onWarning(error);
    this.#isNew = false;
    throw error;
  }

  async #askOne(node, method, path, { document, tag, kinds = [], check = () => null }, time) {
    const headers = { Accept: 'application/json', ...this.#token.headers() };
    const body = document === undefined ? null : JSON.stringify(document);
    if (body !== null) headers['Content-Type'] = 'application/json';
    if (tag) headers['If-None-Match'] = tag;
    this.counts.requests += 1;
    const began = this.#clock.now();
    this.nodes.asked(node);
    let raw = null;
    let result;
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
      result = classify(node, raw, Boolean(tag));
      const wrong = result.response && result.response.status < 400 ? check(result.response) : null;
      if (wrong) result = { response: null, fault: `${node}: ${wrong}` };
    } catch (error) {
      this.#warnIfOfTls(error);
      result = { response: null, fault: error.message };
    }
    const { response, fault } = result;
    if (!response) {
      this.failed(node, began, fault, delayOf(raw));
      return [401, 403].includes(raw?.status) ? this.#denied(fault) : { response: null, fault };
    }
    this.nodes.succeeded(node);
    if (response.isIsolated) this.nodes.failed(node, began); // the quarantine does not grow if this happens again
    if (response.status === 403 && !kinds.includes(response.kind)) {
      return this.#denied(denial(node, response.status, response.document)); // no quarantine: the token may allow other requests
    }
    this.#isNew = false;
    this.onResponse();
    return { response, fault: '' };
  }

  #warnIfOfTls(error) {
    if (!error.isOfTls || this.#clock.now() < this.#warnOfTlsAt) return;
    this.#warnOfTlsAt = this.#clock.now() + TLS_WARNING_MS;
    this.#isNew = false; // this warning says more than the one for the first request
    this.onWarning(error);
  }

  #denied(fault) {
    this.lastError = fault;
    if (this.#clock.now() >= this.#warnOfDenialAt) {
      this.#warnOfDenialAt = this.#clock.now() + DENIAL_WARNING_MS;
      this.onWarning(new UnavailableError(fault));
    }
    return { response: null, fault, isDenied: true };
  }

  /**
   * Resolves to a response that arrives piece by piece, or to null if there is none. A node that refuses the request may
   * still serve others, so this does not count as a failure.
   * @returns {Promise<import('./transport.js').Opened|null>}
   */
  async open(node, path, streamHeaders) {
    const headers = { ...streamHeaders, ...this.#token.headers() };
    const { connectTimeoutMs: connectMs, requestTimeoutMs: totalMs } = this.#settings;
    this.counts.requests += 1;
    const began = this.#clock.now();
    try {
      const opened = await this.#transport.open({ method: 'GET', node, path, headers, body: null, connectMs, totalMs });
      if (opened.pieces.statusCode === 200) {
        this.nodes.succeeded(node);
        return opened;
      }
      opened.close();
    } catch (error) {
      this.#warnIfOfTls(error);
      this.failed(node, began, error.message);
    }
    return null;
  }

  /**
   * Records that a request to this node has failed.
   * @param {string} node
   * @param {number} began when it was sent
   * @param {string} fault
   * @param {string|undefined} [retryAfter] the header of a 429 or 503
   */
  failed(node, began, fault, retryAfter) {
    this.counts.failures += 1;
    this.lastError = fault;
    this.nodes.failed(node, began, retryAfter);
  }
}

function delayOf(raw) {
  return raw && [429, 503].includes(raw.status) ? raw.headers['retry-after'] : undefined;
}

/** Returns the response. Throws RefusedError for a problem whose kind is not in `kinds`. */
function accepted(response, kinds = []) {
  if (response.status >= 400 && !kinds.includes(response.kind)) throw refusal(response);
  return response;
}

function refusal({ status, kind, document }) {
  const text = (name) => (typeof document?.[name] === 'string' ? document[name] : null);
  return new RefusedError(status, kind, text('detail') ?? 'the node gave no reason', text('field'));
}

/** The error text for a 401 or 403. */
function denial(node, status, document) {
  const detail = typeof document?.detail === 'string' ? ` ${document.detail}` : '';
  return `${node}: denied access (${status}${detail}); check the client's token and its roles`;
}

/** Returns the response, or the reason why it counts as a failure of the node. */
export function classify(node, raw, tagged) {
  const { status, headers } = raw;
  const { document, broken } = parsed(raw.body);
  if (broken && status < 400) return { response: null, fault: `${node}: the response is not JSON; check that this is a muster node` };
  const type = status >= 400 && typeof document?.type === 'string' ? document.type : '';
  const known = type.startsWith(PROBLEM);
  if (status < 200 || (status >= 300 && status < 400 && !(status === 304 && tagged))) {
    return { response: null, fault: `${node}: responded with ${status}; check that this is the URL of a muster node` };
  }
  if (status === 401 || (status === 403 && type !== `${PROBLEM}forbidden`)) {
    return { response: null, fault: denial(node, status, document) };
  }
  // The parameters come from the client, not from the program. A node that does not know one of them is older than the
  // client, so the client asks another node.
  const older = status === 400 && type === `${PROBLEM}invalid-parameter`;
  if ([408, 429].includes(status) || status >= 500 || ([404, 409, 410].includes(status) && !known) || older) {
    const detail = typeof document?.detail === 'string' ? ` ${document.detail}` : '';
    return { response: null, fault: `${node}: responded with ${status}${detail}` };
  }
  const kind = known ? type.slice(PROBLEM.length) : '';
  return { response: { node, status, headers, document, kind, isIsolated: headers['muster-isolated'] === 'true' }, fault: '' };
}

function parsed(body) {
  if (!body.length) return { document: null, broken: false };
  try {
    return { document: JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(body)), broken: false };
  } catch {
    return { document: null, broken: true };
  }
}
