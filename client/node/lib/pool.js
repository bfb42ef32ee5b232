/** The endpoints among which a policy chooses. A pool is replaced when they or their weights change. */

/** @typedef {import('./evidence.js').Target} Target */

const SECOND_DRAWS_MAX = 8;

export class Pool {
  /** @type {number[]} for each endpoint, the sum of the weights up to and including its own */
  #sums = [];

  /** @param {Target[]} usable sorted by id */
  constructor(usable) {
    this.usable = usable;
    this.hasEqualWeights = usable.every((one) => one.currentWeight === usable[0].currentWeight);
    this.total = 0;
    for (const one of usable) this.#sums.push((this.total += one.currentWeight));
  }

  /** @param {() => number} random */
  byWeight(random) {
    const drawn = random() * this.total;
    let [low, high] = [0, this.usable.length - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (drawn < this.#sums[middle]) high = middle;
      else low = middle + 1;
    }
    return this.usable[low];
  }

  /**
   * Another endpoint, by weight. If there is none, the same one.
   * @param {Target} first
   * @param {() => number} random
   */
  secondTo(first, random) {
    if (this.usable.length === 1) return this.usable[0];
    for (let draw = 0; draw < SECOND_DRAWS_MAX; draw += 1) {
      const second = this.byWeight(random);
      if (second !== first) return second;
    }
    const at = Math.floor(random() * (this.usable.length - 1));
    return this.usable[at < this.usable.indexOf(first) ? at : at + 1];
  }
}
