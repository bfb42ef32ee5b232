/**
 * Chooses the node for each request. Keeps the client's order of nodes, their quarantines, and the discovered nodes.
 */
import { createHash } from 'node:crypto';
import { backOff, uniform } from './clock.js';
import { NODES_MAX, nodeUrl } from './settings.js';

const RETRY_AFTER_MAX_S = 300;

const isHttps = (url) => /^https:/i.test(url);

/** Sends nothing itself. */
export class Nodes {
  #settings;
  #clock;
  #random;
  #order = [];
  #discovered = [];
  /**
   * By URL: failures in a row, start and end. `retryAt`: the node sent Retry-After, and gets no request before this
   * time. `isProbing`: one request tests the node.
   */
  #quarantine = new Map();

  constructor(settings, clock, random) {
    this.#settings = settings;
    this.#clock = clock;
    this.#random = random;
    this.#arrange();
  }

  #arrange() {
    const rank = (url) => createHash('sha256').update(`${this.#settings.clientId} ${url}`).digest('hex');
    const ranked = [...new Set([...this.#settings.nodes, ...this.#discovered])].map((url) => [rank(url), url]);
    this.#order = ranked.sort(([a], [b]) => (a < b ? 1 : -1)).map(([, url]) => url);
    for (const url of this.#quarantine.keys()) {
      if (!this.#order.includes(url)) this.#quarantine.delete(url);
    }
  }

  /**
   * Replaces the discovered nodes with `urls` and `senders`. Does nothing if `urls` has no valid URL of a node. Returns
   * whether the discovered nodes changed.
   * @param {unknown} urls the list that a node sent or that a file has
   * @param {string[]} senders the node that sent them, if any
   */
  discover(urls, senders = []) {
    const needsHttps = this.#settings.nodes.some(isHttps);
    const found = new Set();
    for (const url of Array.isArray(urls) ? urls : []) {
      try {
        if (found.size < NODES_MAX && (!needsHttps || isHttps(url))) found.add(nodeUrl(url));
      } catch {
        continue; // ignore this entry, as the others may be valid
      }
    }
    if (!found.size) return false;
    const discovered = [...new Set([...senders, ...found])].slice(0, NODES_MAX).sort();
    if (discovered.join() === this.#discovered.join()) return false;
    this.#discovered = discovered;
    this.#arrange();
    return true;
  }

  /**
   * The node for the next attempt of a request, or null if every other node sent Retry-After.
   * @param {Set<string>} tried the nodes of earlier attempts
   * @param {boolean} isLast whether this is the last attempt. It goes to a configured node if all earlier attempts went
   * to discovered ones
   */
  next(tried = new Set(), isLast = false) {
    const now = this.#clock.now();
    const { nodes } = this.#settings;
    if (isLast && !nodes.some((url) => tried.has(url))) {
      const configured = this.#order.find((url) => nodes.includes(url) && this.isUsable(url));
      if (configured) return configured;
    }
    let first = null;
    for (const url of this.#order) {
      if (tried.has(url)) continue;
      if (this.isUsable(url)) return url;
      const kept = this.#quarantine.get(url);
      if (kept.retryAt <= now && (first === null || kept.until < this.#quarantine.get(first).until)) first = url;
    }
    return first;
  }

  /** Whether the node is neither in quarantine nor being tested after one. */
  isUsable(url) {
    const kept = this.#quarantine.get(url);
    return !kept || (kept.until <= this.#clock.now() && !kept.isProbing);
  }

  /**
   * Call this when a request is sent. After a quarantine, one request tests the node. Until it ends, other requests
   * avoid the node.
   */
  asked(url) {
    const kept = this.#quarantine.get(url);
    if (kept && kept.until <= this.#clock.now()) kept.isProbing = true;
  }

  /** Whether the client must still wait, because the node sent Retry-After. */
  mustWait(url) {
    return (this.#quarantine.get(url)?.retryAt ?? 0) > this.#clock.now();
  }

  /**
   * Records that a request to this node failed. Requests that were in flight together when the node began to fail count
   * as one failure.
   * @param {string} url
   * @param {number} began when the request was sent
   * @param {string|undefined} retryAfter the header of a 429 or 503
   */
  failed(url, began, retryAfter) {
    if (!this.#order.includes(url)) return; // the client has dropped this node meanwhile
    const now = this.#clock.now();
    const kept = this.#quarantine.get(url) ?? { failures: 0, since: -Infinity, until: 0, retryAt: 0, isProbing: false };
    this.#quarantine.set(url, kept);
    if (began >= kept.since) {
      kept.isProbing = false;
      kept.since = now;
      const length = backOff(this.#random, this.#settings.quarantineMs, kept.failures++, this.#settings.quarantineMaxMs);
      kept.until = Math.max(now + length, kept.retryAt);
    }
    if (/^\s*\d+\s*$/.test(retryAfter ?? '') && Number(retryAfter) > 0) {
      const asked = Math.min(Number(retryAfter), RETRY_AFTER_MAX_S) * 1000 * uniform(this.#random, 1, 1.2);
      kept.retryAt = Math.max(now + asked, kept.retryAt);
      kept.until = Math.max(kept.until, kept.retryAt);
    }
  }

  /**
   * Ends the quarantine. Does not shorten the delay of a Retry-After: if a request succeeds during this delay, it was
   * sent before.
   */
  succeeded(url) {
    if (this.mustWait(url)) this.#quarantine.get(url).isProbing = false;
    else this.#quarantine.delete(url);
  }

  /** Whether one of these nodes is configured. A cache file without a configured node belongs to another cluster. */
  hasConfigured(urls) {
    return Array.isArray(urls) && urls.some((url) => this.#settings.nodes.includes(url));
  }

  get configured() {
    return [...this.#settings.nodes];
  }

  /** The number of nodes that are not in this set. */
  countBeside(tried) {
    return this.#order.filter((url) => !tried.has(url)).length;
  }

  get home() {
    return this.#order[0];
  }

  get order() {
    return [...this.#order];
  }

  get discovered() {
    return [...this.#discovered];
  }

  /** The nodes in quarantine, and how many milliseconds of it are left: `[url, ms]`. */
  get quarantined() {
    const now = this.#clock.now();
    return [...this.#quarantine].filter(([, kept]) => kept.until > now).map(([url, kept]) => [url, kept.until - now]);
  }
}
