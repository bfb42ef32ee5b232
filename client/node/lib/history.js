/** The calls to one endpoint, from which evidence.js concludes. */

const LENGTHS_MAX = 20; // that the means remember
const TURNS_MAX = 20;
const CALLS_MAX = 200;
const BASE_MAX = 2000;
// A call to an endpoint that has slowed counts as this much above the base, so an overload stays unusual.
const BASE_RISE = 0.1;
const FADE_MS = 4000;

/** @type {(since: number, now: number) => number} what is left of evidence that no call has renewed */
export const leftAfter = (since, now) => Math.exp((since - now) / FADE_MS);

/** @type {(ms: number) => number} with logarithms, a rare long call hardly moves a mean */
export const lengthOf = (ms) => Math.log(ms + 0.1);

/** The mean of some values, and how many there were. */
export class Mean {
  value = 0;
  count = 0;
  #countMax;

  /** @param {number} countMax beyond it, a new value displaces a part of the earlier ones */
  constructor(countMax) {
    this.#countMax = countMax;
  }

  get sum() {
    return this.value * this.count;
  }

  /** @param {number} value */
  add(value) {
    this.count = Math.min(this.count + 1, this.#countMax);
    this.value += (value - this.value) / this.count;
  }
}

/** The calls to all endpoints. */
export class ServiceHistory {
  length = new Mean(CALLS_MAX);
  longest = 0;
  refusedAt = -Infinity; // the last 429 or 503

  /** @param {number} length */
  addLength(length) {
    this.length.add(length);
    this.longest = Math.max(length, this.longest - 1 / CALLS_MAX);
  }
}

export class History {
  inFlight = 0;
  waiting = 0; // for a response; the other calls in flight are streams
  unanswered = 0; // those of them that began since the last response
  silentSince = 0; // when the first of these began
  length = new Mean(LENGTHS_MAX); // of calls, until the head of the response
  base = new Mean(BASE_MAX); // the same over many more calls
  crowd = new Mean(TURNS_MAX); // of `waiting`, at its turns of `automatic`
  lastLength = 0;
  measuredAt = -Infinity;
  failures = new Mean(CALLS_MAX); // 1 for a failure, a 429 or a late cancellation, and 0 for each other call
  failedAt = -Infinity;
  endedAt = -Infinity; // of the last call that counts
  hasRefused = false; // whether that call failed or was rejected

  /** @param {number} now */
  begin(now) {
    if (!this.unanswered) this.silentSince = now;
    this.inFlight += 1;
    this.waiting += 1;
    this.unanswered += 1;
  }

  stopWaiting() {
    this.waiting -= 1;
    this.unanswered = Math.min(this.unanswered, this.waiting);
  }

  /** @type {(length: number, now: number) => void} */
  addLength(length, now) {
    const hasSlowed = this.length.value > this.base.value + Math.LN2;
    this.base.add(hasSlowed ? this.base.value + BASE_RISE : length);
    this.length.add(length);
    this.lastLength = length;
    this.measuredAt = now;
  }

  /** @type {(isBad: boolean, now: number) => void} */
  addResult(isBad, now) {
    this.failures.add(isBad ? 1 : 0);
    if (isBad) this.failedAt = now;
  }
}
