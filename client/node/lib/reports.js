/**
 * Tells the nodes which endpoints this process avoids, and how its calls to each version of a split end. A report is a
 * hint, so it is never repeated, and its failure changes nothing else. client/CONTRACT.md has the rules.
 */
import { randomUUID } from 'node:crypto';
import { Pause } from './clock.js';
import { byBytes } from './listing.js';

const PERIOD_MS = 5000;
const APART_MS = 1000;
const SILENCE_MS = 60_000;
const UNWANTED = [401, 403, 404, 405]; // the node is too old for reports, or the token may not send them
const SERVICES_MAX = 100; // in one request
const EJECTED_MAX = 100; // for one service
const VERSIONS_MAX = 17;

/** @typedef {{version: string|null, calls: number, failures: number}} Counts */
/** @typedef {{service: string, ejected: string[], calls?: Counts[]}} Entry */
/** @typedef {{takeReport: () => Entry|null}} Source the balancer of a service */

/** What the nodes have yet to learn about one service. */
export class Tally {
  /** @type {Map<string|null, Counts>} */
  #counts = new Map();
  #hasToldOfEjection = false;

  /**
   * @param {string|null} version
   * @param {boolean} hasFailed
   */
  count(version, hasFailed) {
    const counts = this.#counts.get(version) ?? { version, calls: 0, failures: 0 };
    counts.calls += 1;
    counts.failures += Number(hasFailed);
    this.#counts.set(version, counts);
  }

  /**
   * The service's entry for a report, or null if there is nothing to tell. Forgets the counts.
   * @param {string} service
   * @param {string[]} ejected
   * @param {boolean} hasSplit
   * @returns {Entry|null}
   */
  take(service, ejected, hasSplit) {
    const calls = hasSplit ? [...this.#counts.values()].slice(0, VERSIONS_MAX) : [];
    const isNeeded = calls.length || ejected.length || this.#hasToldOfEjection;
    this.#counts.clear();
    this.#hasToldOfEjection = ejected.length > 0;
    if (!isNeeded) return null;
    return { service, ejected: [...ejected].sort(byBytes).slice(0, EJECTED_MAX), ...(calls.length ? { calls } : {}) };
  }
}

/** Has a task only while there is something to tell. That task does not keep the program running. */
export class Reporter {
  #post;
  #clock;
  #pause;
  #callerId = randomUUID(); // not `clientId`, which several processes may have in common
  /** @type {Map<Source, number>} */
  #due = new Map();
  #notBefore = -Infinity;
  #hasTask = false;
  #isStopped = false;

  /**
   * @param {(path: string, document: object) => Promise<number|null>} post resolves to the status of the response, or
   * to null if there is none
   * @param {import('./clock.js').Clock} clock
   */
  constructor(post, clock) {
    this.#post = post;
    this.#clock = clock;
    this.#pause = new Pause(clock);
  }

  /**
   * Notes that the source has something to tell.
   * @param {Source} source
   * @param {boolean} isUrgent
   */
  notify(source, isUrgent) {
    if (this.#isStopped || (!isUrgent && this.#due.has(source))) return;
    this.#due.set(source, Math.min(this.#due.get(source) ?? Infinity, this.#clock.now() + (isUrgent ? 0 : PERIOD_MS)));
    if (!this.#hasTask) this.#run();
    else if (isUrgent) this.#pause.wake();
  }

  /** Does not wait for a report that is on its way. */
  stop() {
    this.#isStopped = true;
    this.#due.clear();
    this.#pause.wake();
  }

  async #run() {
    this.#hasTask = true;
    while (this.#due.size) {
      await this.#pause.rest(Math.max(this.#restMs(), 0)); // also if it is due, so that no call waits for the report
      if (this.#restMs() <= 0) await this.#send();
    }
    this.#hasTask = false;
  }

  #restMs() {
    return Math.max(Math.min(...this.#due.values()), this.#notBefore) - this.#clock.now();
  }

  /** The report also has the services whose time has not come yet, to save requests. */
  async #send() {
    const now = this.#clock.now();
    const services = [];
    for (const [source] of [...this.#due].sort(([, a], [, b]) => a - b).slice(0, SERVICES_MAX)) {
      this.#due.delete(source);
      const entry = source.takeReport();
      if (!entry) continue;
      services.push(entry);
      this.#due.set(source, now + PERIOD_MS);
    }
    if (!services.length) return;
    this.#notBefore = now + APART_MS;
    const status = await this.#post('/v1/reports', { caller: this.#callerId, services });
    if (status !== null && UNWANTED.includes(status)) this.#notBefore = this.#clock.now() + SILENCE_MS;
  }
}
