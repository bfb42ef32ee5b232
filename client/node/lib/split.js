/**
 * Shares by version: a split call first picks a part of the service, and the policy then picks within that part. A part
 * is one version, or all others. client/CONTRACT.md has the rules.
 */
import { Candidates } from './candidates.js';
import { byBytes } from './listing.js';
import { consistentHash } from './policies/consistent_hash.js';

/** The multiples of the golden ratio spread evenly over 0 to 1, however few they are. */
export const STEP = 0.6180339887498949;
const WHOLE = 10_000; // in hundredths of a percent
const SHARE = /^(\d{1,3})(?:\.(\d{1,2}))? ([^ ]+)$/;

/**
 * What the metadata of an instance says about its part.
 * @typedef {object} Share
 * @property {number} hundredths of a percent
 * @property {string|null} version null for the others
 * @property {boolean} isGuarded
 * @property {string} part the name that orders the parts, and that is hashed
 */
/** @typedef {import('./candidates.js').Target} Target */
/** @typedef {{id: string, weight: number, candidates: Candidates}} Part its name and share, as for hashing */

/**
 * Null unless the metadata has a valid `muster-share`.
 * @param {Readonly<Record<string, string>>} metadata
 * @returns {Share|null}
 */
export function shareOf({ 'muster-share': text = '', version = '' }) {
  const found = SHARE.exec(text);
  if (!found) return null;
  const [, percent, decimals = '', kind] = found;
  const hundredths = Number(percent + decimals.padEnd(2, '0'));
  if (hundredths === 0 || hundredths > WHOLE) return null;
  if (kind === 'others') return { hundredths, version: null, isGuarded: false, part: 'others' };
  return { hundredths, version, isGuarded: kind === 'guarded', part: `version ${version}` };
}

/** The parts that have candidates for one kind of call. */
export class Split {
  /** @type {Part[]} sorted by name */
  #parts = [];
  #zone;

  /** @param {string|null} zone of the program */
  constructor(zone) {
    this.#zone = zone;
  }

  /** Whether all candidates have a share. */
  get applies() {
    return this.#parts.length > 0;
  }

  /** @param {(Target & {share: Share|null})[]} all the candidates, sorted by id */
  update(all) {
    const before = new Map(this.#parts.map(({ id, candidates }) => [id, candidates])); // they know whose turn it is
    /** @type {Map<string, {weight: number, members: Target[]}>} */
    const found = new Map();
    this.#parts = [];
    for (const one of all) {
      if (!one.share) return;
      const part = found.get(one.share.part) ?? { weight: one.share.hundredths, members: [] };
      part.members.push(one);
      found.set(one.share.part, part);
    }
    for (const [id, { weight, members }] of found) {
      const candidates = before.get(id) ?? new Candidates(this.#zone);
      candidates.update(members);
      this.#parts.push({ id, weight, candidates });
    }
    this.#parts.sort((a, b) => byBytes(a.id, b.id));
  }

  /**
   * The usable parts divide the positions from 0 to 1 among them, in proportion to their shares.
   * @param {number} position
   * @param {Set<Target>} avoided not all candidates
   */
  partAt(position, avoided) {
    const usable = this.#usable(avoided);
    const wanted = position * usable.reduce((sum, one) => sum + one.weight, 0);
    let total = 0;
    return (usable.find((one) => (total += one.weight) > wanted) ?? usable[usable.length - 1]).candidates;
  }

  /**
   * The usable part that gets this key.
   * @param {string} key
   * @param {Set<Target>} avoided not all candidates
   * @returns {Candidates}
   */
  owner(key, avoided) {
    const usable = this.#usable(avoided);
    const unusable = new Set(this.#parts.filter((one) => !usable.includes(one)));
    return consistentHash({ candidates: this.#parts, pool: { usable }, avoided: unusable, key }).candidates;
  }

  /** @param {Set<Target>} avoided */
  #usable(avoided) {
    if (!avoided.size) return this.#parts;
    return this.#parts.filter(({ candidates }) => candidates.all.some((one) => !avoided.has(one)));
  }
}
