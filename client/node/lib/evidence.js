/**
 * Whether a call should leave the endpoint that is first in line for a second one. evidence.hpp of the C++ client has
 * the reasons for the formulas.
 */
import { leftAfter, lengthOf } from './history.js';

/** @typedef {import('./history.js').History} History */
/** @typedef {import('./history.js').Mean} Mean */
/** @typedef {{history: History, currentWeight: number}} Target */

const MEMORY_MS = 60_000; // of a failure
const HARM_MAX = 8; // of failures, and of slowness
const NOTHING_MS = 5; // differences of this size do no harm
const FIRST_CALL_MS = 200; // stands for the usual length of an endpoint with few calls
const MANY_CALLS = 5;
const CANARY_RATIO = 4; // of weights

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

export class Evidence {
  #usual;
  #now;

  /**
   * @param {Mean} usual the lengths of the calls to all endpoints
   * @param {number} now
   */
  constructor(usual, now) {
    this.#usual = usual;
    this.#now = now;
  }

  /** @param {History} first false if `harm` is not above 0, whatever the second endpoint is */
  isSuspect(first) {
    return this.#now - first.failedAt < MEMORY_MS || this.#isSilent(first) || this.#slowness(first) > 0;
  }

  /** @type {(first: Target, second: Target) => number} for `automatic`: the first keeps exp(-harm) of its turns */
  harm(first, second) {
    const [own, other, ratio] = [first.history, second.history, first.currentWeight / second.currentWeight];
    const isFull = this.#now - other.fullAt < MEMORY_MS || other.unanswered * ratio > own.unanswered + 1;
    const slower = this.#slowness(own) - this.#slowness(other);
    const counted = isFull || ratio > CANARY_RATIO ? Math.min(slower, 0) : slower;
    return this.#trouble(first, second) - this.#trouble(second, first) + counted;
  }

  /** @type {(first: Target, second: Target) => number} the logarithm of how many times worse the first one is */
  difference(first, second) {
    const slower = this.#excessLength(first.history) - this.#excessLength(second.history);
    const tolerated = Math.abs(Math.log(first.currentWeight / second.currentWeight));
    const counted = Math.sign(slower) * Math.max(Math.abs(slower) - tolerated, 0);
    return this.#trouble(first, second) - this.#trouble(second, first) + counted;
  }

  /** @type {(first: Target, second: Target) => number} */
  #trouble(first, second) {
    const [own, other] = [first.history, second.history];
    const failing = this.#failing(own, other.failures);
    if (!this.#isSilent(own)) return failing;
    const part = Math.min((this.#now - other.silentSince) / (this.#now - own.silentSince), 1);
    const tolerated = ((1 + other.unanswered * part) * first.currentWeight) / second.currentWeight;
    return failing + 2 * Math.max(own.unanswered - tolerated, 0);
  }

  /** @type {(history: History, other: Mean) => number} */
  #failing({ failures: own, failedAt }, other) {
    const failures = own.sum - 1;
    if (failures <= other.value * own.count || !other.count) return 0;
    const rate = (failures + other.sum) / (own.count + other.count);
    const deviation = Math.sqrt(rate * (1 - rate) * (1 / own.count + 1 / other.count));
    const deviations = (failures / own.count - other.value) / deviation;
    return Math.min(Math.max(2 * (deviations - 2), 0), HARM_MAX) * leftAfter(failedAt, this.#now);
  }

  /** @param {History} history */
  #isSilent({ unanswered, silentSince, length }) {
    if (unanswered < 2) return false;
    const usualMs = length.count < MANY_CALLS ? FIRST_CALL_MS : Math.exp(length.value);
    return this.#now - silentSince > usualMs + NOTHING_MS;
  }

  /** @param {History} history */
  #slowness({ length, lastLength, measuredAt, unanswered, silentSince }) {
    if (length.count < MANY_CALLS) return 0;
    const waited = lengthOf(unanswered ? this.#now - silentSince : 0);
    const ownMs = Math.exp(Math.min(length.value, Math.max(lastLength, waited)));
    const factor = (ownMs + NOTHING_MS) / (Math.exp(this.#usual.value) + NOTHING_MS);
    return factor > 2 ? Math.min(4 * Math.log(factor / 2), HARM_MAX) * leftAfter(measuredAt, this.#now) : 0;
  }

  /** @param {History} history */
  #excessLength({ length: { value, count }, measuredAt }) {
    return (value - this.#usual.value) * (count / (count + 1)) * leftAfter(measuredAt, this.#now);
  }
}
