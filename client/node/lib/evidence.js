/**
 * Whether a call should leave the endpoint that is first in line for a second one. evidence.hpp of the C++ client has
 * the reasons for the formulas.
 */
import { leftAfter, lengthOf } from './history.js';

/** @typedef {import('./history.js').History} History */
/** @typedef {import('./history.js').Mean} Mean */
/** @typedef {{history: History, currentWeight: number}} Target */

const FAILURE_MEMORY_MS = 60_000;
const REFUSAL_MEMORY_MS = 600_000; // of a 429 or 503
const HARM_MAX = 8; // of failures, and of slowness
const CROWD_HARM_MAX = 3;
const HARMLESS_MS = 5; // as a difference of lengths
const FIRST_CALL_MS = 200; // stands for the usual length of an endpoint with few calls
const MANY_CALLS = 5;
const CANARY_RATIO = 4; // of weights
const STRAINED_FAILURE_RATE = 0.1001; // A little above a tenth, so that rounding does not decide.
const SCOUTING_SHARE = 0.02; // of the calls leave a healthy zone
const SCOUTING_MEMORY_MS = 60_000;
const FRESH_REFUSAL_MS = 2000;

/**
 * An endpoint that refuses calls at once only seems idle.
 * @type {(first: Target, second: Target) => boolean}
 */
export const mayMove = (first, second) => first.history.hasRefused || !second.history.hasRefused;

/**
 * Compares two counts of calls. With a cost of 0.5, the first endpoint must be more than twice as busy.
 * @type {(first: Target, second: Target, calls: 'inFlight'|'waiting', cost: number) => boolean}
 */
export const isBusier = (first, second, calls, cost) => {
  const [one, other] = [first.currentWeight, second.currentWeight];
  const greater = Math.max(one, other);
  const margin = Math.abs(one - other);
  return cost * (first.history[calls] * other + greater) > second.history[calls] * one + greater + margin;
};

/** @type {(harm: number, max: number) => number} */
const limited = (harm, max) => Math.min(Math.max(harm, 0), max);

/** @type {(length: number, other: number) => number} */
const slowerBy = (length, other) => Math.log((Math.exp(length) + HARMLESS_MS) / (Math.exp(other) + HARMLESS_MS));

/** @param {History} history */
const isCrowded = ({ waiting, crowd, length }) => waiting > crowd.value + 1 && length.count > 0;

/**
 * A strained endpoint takes another's calls only while, for its weight, at most half as many wait for it.
 * @type {(first: Target, second: Target) => boolean}
 */
export const wouldOverload = (first, second) => {
  const { waiting, failures, length, base } = second.history;
  if (2 * waiting * first.currentWeight <= first.history.waiting * second.currentWeight) return false;
  return failures.value > STRAINED_FAILURE_RATE || slowerBy(length.value, base.value) > Math.LN2;
};

export class Evidence {
  #usual;
  #longest;
  #isFull;
  #now;

  /**
   * @param {import('./history.js').ServiceHistory} service
   * @param {number} now
   */
  constructor(service, now) {
    this.isAtLimit = now - service.refusedAt < REFUSAL_MEMORY_MS;
    this.#isFull = now - service.refusedAt < FRESH_REFUSAL_MS;
    this.#usual = service.length.value;
    this.#longest = service.longest;
    this.#now = now;
  }

  /** @param {History} first false if `harm` is not above 0, whatever the second endpoint is */
  isSuspect(first) {
    const hasFailed = this.#now - first.failedAt < FAILURE_MEMORY_MS;
    return hasFailed || this.#isSilent(first) || isCrowded(first) || this.#slowness(first) > 0;
  }

  /** @type {(first: Target, second: Target) => number} for `automatic`: the first keeps exp(-harm) of its turns */
  harm(first, second) {
    if (wouldOverload(first, second)) return 0;
    const [own, other, ratio] = [first.history, second.history, first.currentWeight / second.currentWeight];
    const [rate, slow] = [own.failures.value, this.#slowness(own)];
    const urgent = this.#pile(first, second) - this.#trouble(second, first);
    const failed = Math.min(this.#failing(own, other.failures), HARM_MAX * (this.isAtLimit ? rate : 1));
    let delay = Math.min(slow - this.#slowness(other), HARM_MAX) * leftAfter(own.measuredAt, this.#now);
    if (isCrowded(own)) delay += limited(2 * (own.waiting - (other.waiting + 1) * ratio), CROWD_HARM_MAX);
    const isRisk = this.isAtLimit || ratio > CANARY_RATIO || other.length.count < MANY_CALLS;
    const hasRoom = !isRisk && other.unanswered * ratio <= own.unanswered + 1;
    return urgent + failed + (hasRoom ? delay : Math.min(delay, 0));
  }

  /** @type {(first: Target, second: Target) => number} the logarithm of how many times worse the first one is */
  difference(first, second) {
    const slower = this.#excessLength(first.history) - this.#excessLength(second.history);
    const tolerated = Math.abs(Math.log(first.currentWeight / second.currentWeight));
    const counted = Math.sign(slower) * Math.max(Math.abs(slower) - tolerated, 0);
    return this.#trouble(first, second) - this.#trouble(second, first) + counted;
  }

  /**
   * How many calls may leave the caller's zone, of those that find its endpoint busier than the second one.
   * @type {(first: Target, second: Target) => number}
   */
  leavingShare(first, second) {
    const [own, other] = [first.history, second.history];
    if (this.#hangs(first, second) || this.#failsMore(own, other)) return 1;
    const ageMs = this.#now - other.measuredAt;
    const trust = (other.length.count / (other.length.count + 1)) * Math.exp(-ageMs / SCOUTING_MEMORY_MS);
    const expected = own.base.value + (other.length.value - own.base.value) * trust;
    return Math.min(SCOUTING_SHARE * Math.exp(4 * Math.max(slowerBy(this.#nextLength(own), expected), 0)), 1);
  }

  /** @type {(first: Target, second: Target) => boolean} */
  #hangs(first, second) {
    const { silentSince, unanswered } = first.history;
    return this.#pile(first, second) > 0 && (this.#now - silentSince) * unanswered > 2 * Math.exp(this.#longest);
  }

  /** @type {(own: History, other: History) => boolean} */
  #failsMore(own, other) {
    const tolerated = this.#isFull ? 0 : STRAINED_FAILURE_RATE;
    return own.failures.value > other.failures.value + tolerated || this.#failing(own, other.failures) > 0;
  }

  /** @param {History} history */
  #nextLength({ waiting, unanswered, crowd, length, lastLength }) {
    if (2 * unanswered > waiting) return Math.min(length.value, this.#usual); // a burst begins
    const queueGrows = waiting > 1.5 * crowd.value + 2;
    return queueGrows ? Math.max(length.value, lastLength) : length.value;
  }

  /** @type {(first: Target, second: Target) => number} */
  #trouble(first, second) {
    return this.#failing(first.history, second.history.failures) + this.#pile(first, second);
  }

  /** @type {(first: Target, second: Target) => number} */
  #pile(first, second) {
    const [own, other] = [first.history, second.history];
    if (!this.#isSilent(own)) return 0;
    const part = Math.min((this.#now - other.silentSince) / (this.#now - own.silentSince), 1);
    const tolerated = ((1 + other.unanswered * part) * first.currentWeight) / second.currentWeight;
    return 2 * Math.max(own.unanswered - tolerated, 0);
  }

  /** @type {(history: History, other: Mean) => number} */
  #failing({ failures: own, failedAt }, other) {
    const failures = own.sum - 1;
    if (failures <= other.value * own.count || !other.count) return 0;
    const rate = (failures + other.sum) / (own.count + other.count);
    const deviation = Math.sqrt(rate * (1 - rate) * (1 / own.count + 1 / other.count));
    const deviations = (failures / own.count - other.value) / deviation;
    return limited(4 * (deviations - 3), HARM_MAX) * leftAfter(failedAt, this.#now);
  }

  /** @param {History} history */
  #isSilent({ unanswered, silentSince, length }) {
    if (unanswered < 2) return false;
    const usualMs = length.count < MANY_CALLS ? FIRST_CALL_MS : Math.exp(length.value);
    return this.#now - silentSince > Math.max(usualMs + HARMLESS_MS, this.isAtLimit ? Math.exp(this.#longest) : 0);
  }

  /** @param {History} history */
  #slowness({ length, lastLength, unanswered, silentSince }) {
    if (length.count < MANY_CALLS) return 0;
    const waited = lengthOf(unanswered ? this.#now - silentSince : 0);
    return Math.max(4 * (slowerBy(Math.min(length.value, Math.max(lastLength, waited)), this.#usual) - Math.LN2), 0);
  }

  /** @param {History} history */
  #excessLength({ length: { value, count }, measuredAt }) {
    return (value - this.#usual) * (count / (count + 1)) * leftAfter(measuredAt, this.#now);
  }
}
