/** The endpoints that can serve one kind of call: with TLS or without, and with some metadata. */
import { Turns } from './policies/round_robin.js';
import { Pool } from './pool.js';

/**
 * @typedef {import('./evidence.js').Target & {
 *   id: string, endpoint: import('../index.js').Endpoint, warmUp: (now: number) => number
 * }} Target
 */
/**
 * @typedef {object} Choice
 * @property {Target[]} candidates including the avoided ones
 * @property {Set<Target>} avoided
 * @property {Pool} pool the usable ones
 * @property {Turns} [turns] not for a retry
 * @property {{pool: Pool, turns: Turns}} [ownZone] not for a retry
 */

export class Candidates {
  /** @type {Target[]} sorted by id */
  all = [];
  #zone;
  #turns = new Turns();
  #turnsOfZone = new Turns();
  /** @type {{ejected: Set<Target>, until: number, choice: Choice}|null} */
  #kept = null;

  /** @param {string|null} zone of the program */
  constructor(zone) {
    this.#zone = zone;
  }

  /** @param {Target[]} callable */
  update(callable) {
    const weighted = callable.filter((one) => one.endpoint.weight > 0);
    this.all = weighted.length ? weighted : callable;
    this.#kept = null;
  }

  /**
   * What a policy needs to choose an endpoint. It is built again only if an ejection or a weight has changed.
   * @param {Set<Target>} ejected
   * @param {string[]} tried the ids of the endpoints that earlier attempts had
   * @param {number} now
   * @returns {Choice}
   */
  choice(ejected, tried, now) {
    if (this.#kept?.ejected !== ejected || now >= this.#kept.until) {
      const until = this.all.reduce((first, one) => Math.min(first, one.warmUp(now)), Infinity);
      this.#kept = { ejected, until, choice: this.#build(ejected) };
    }
    const { choice } = this.#kept;
    if (!tried.length) return choice;
    const avoided = new Set([...choice.avoided, ...this.all.filter((one) => tried.includes(one.id))]);
    return { candidates: this.all, avoided, pool: new Pool(this.all.filter((one) => !avoided.has(one))) };
  }

  /**
   * @param {Set<Target>} ejected
   * @returns {Choice}
   */
  #build(ejected) {
    const avoided = this.all.every((one) => ejected.has(one)) ? new Set() : ejected; // then all are used
    const usable = this.all.filter((one) => !avoided.has(one));
    const near = usable.filter((one) => this.#zone && one.endpoint.zone === this.#zone);
    const ownZone = { pool: new Pool(near), turns: this.#turnsOfZone };
    return { candidates: this.all, avoided, pool: new Pool(usable), turns: this.#turns, ownZone };
  }
}
