/** Ejects an endpoint if its calls fail, and those to the others do not. client/CONTRACT.md has the rules. */
import { DOUBLINGS_MAX, uniform } from './clock.js';
import { leftAfter } from './history.js';

const CHANCE_MAX = 1e-5; // failures in a row eject only if they are less likely than this at an endpoint that works
const WORKING = Object.freeze({ failures: 0, failingSince: 0, ejections: 0, until: -Infinity, isSpared: false });

/** The ejections of one group of endpoints. */
export class Ejections {
  #settings;
  #clock;
  #random;
  #listed = new Set();
  #kinds = []; // the candidates for each kind of call: without TLS, and with it
  #known = new Map(); // what is known about targets whose last call failed
  #ejected = new Set();
  #validUntil = Infinity; // of #ejected

  constructor(settings, clock, random) {
    this.#settings = settings;
    this.#clock = clock;
    this.#random = random;
  }

  /** Forgets all targets that are not listed. */
  update(listed, kinds) {
    this.#listed = new Set(listed);
    this.#kinds = kinds;
    for (const target of this.#known.keys()) if (!this.#listed.has(target)) this.#known.delete(target);
    this.#validUntil = -Infinity;
    this.#spare(this.#clock.now());
  }

  /** The ejected targets. It is the same object as long as no ejection begins or ends, and must not be changed. */
  get all() {
    const now = this.#clock.now();
    if (now < this.#validUntil) return this.#ejected;
    const ejected = [...this.#known].filter(([, one]) => one.until > now && !one.isSpared);
    this.#ejected = new Set(ejected.map(([target]) => target));
    this.#validUntil = ejected.reduce((first, [, one]) => Math.min(first, one.until), Infinity);
    return this.#ejected;
  }

  /** For reports: the ejected targets, and those that have returned lately and have had no success since. */
  avoided(now) {
    return [...this.#known].filter(([, one]) => one.until > now - this.#settings.ejectMs && !one.isSpared).map(([target]) => target);
  }

  /**
   * Records whether a call succeeded. Ignores calls to ejected targets, since they began before the ejection. Returns
   * whether this call has ejected its target.
   */
  record(target, isSuccess, now) {
    if (this.#of(target).until > now || !this.#listed.has(target)) return false;
    if (isSuccess) {
      this.#known.delete(target);
      return false;
    }
    const one = { ...this.#of(target) };
    this.#known.set(target, one);
    one.failures += 1;
    if (one.failures === 1) one.failingSince = now;
    if (one.failures < this.#settings.ejectAfter) return false;
    if (this.#isToBlame(one, now)) this.#eject(one, now, target.share?.isGuarded);
    this.#spare(now);
    return this.all.has(target);
  }

  #of(target) {
    return this.#known.get(target) ?? WORKING;
  }

  /** Whether a target is ejected, or has failed lately, and so often in a row. */
  #fails(target, failures, now) {
    const isLately = target.history.endedAt > now - this.#settings.ejectMs;
    return (isLately && this.#of(target).failures >= failures) || this.all.has(target);
  }

  /** Whether the others work, and these failures are not chance. */
  #isToBlame({ failures, failingSince }, now) {
    const candidates = [...new Set(this.#kinds.flat())];
    const working = candidates.filter((one) => !this.#fails(one, 1, now));
    const witnesses = working.filter((one) => !this.#of(one).failures).map((one) => one.history);
    const othersWork = 2 * working.length >= candidates.length || witnesses.some((one) => one.endedAt > failingSince);
    const failed = witnesses.reduce((sum, one) => sum + one.failures.sum * leftAfter(one.failedAt, now), 0);
    const calls = witnesses.reduce((sum, one) => sum + one.failures.count, 0);
    return othersWork && (failed / (calls + 1)) ** failures <= CHANCE_MAX;
  }

  /** The nodes need a steady flow of failures to judge a guarded version, so its ejections do not grow. */
  #eject(one, now, isGuarded) {
    const { ejectAfter, ejectMs, ejectMaxMs } = this.#settings;
    const length = isGuarded ? ejectMs : Math.min(ejectMs * 2 ** one.ejections, ejectMaxMs);
    one.failures = isGuarded ? 0 : ejectAfter - 1;
    one.ejections = isGuarded ? 0 : Math.min(one.ejections + 1, DOUBLINGS_MAX);
    one.isSpared = false;
    one.until = now + length * uniform(this.#random, 0.8, 1.2);
    this.#validUntil = -Infinity;
  }

  /**
   * If all candidates for the same calls fail, probably the whole service is overloaded. Then uses them again, and
   * ejects none of them for a while.
   */
  #spare(now) {
    if (!this.#known.size) return;
    const { ejectAfter, ejectMs } = this.#settings;
    const isInUse = (kind) => kind.some((one) => !this.#fails(one, ejectAfter, now));
    const inUse = new Set(this.#kinds.filter(isInUse).flat());
    for (const target of this.#kinds.flat().filter((one) => !inUse.has(one))) {
      this.#known.set(target, { ...WORKING, until: now + 2 * ejectMs, isSpared: true });
      this.#validUntil = -Infinity;
    }
  }
}
