// What the outages and failovers of one line of the history add up to, and the sentences that tell it.
import { OUTAGE_CAUSE_WORDS } from '../lib/outage_causes.js';
import { count, duration } from '../lib/text.js';
import { fewNames } from './bursts.js';

/**
 * @typedef {object} Downtime The lengths are in milliseconds.
 * @property {number} outages
 * @property {number} failovers
 * @property {number} out without an own instance that worked
 * @property {number} onReserve the part of `out` in which a reserve got the calls
 * @property {number} onSilent the part in which callers got instances that showed no sign of life
 * @property {number} unserved the part in which callers got nothing
 * @property {number} besideOwn in which a reserve got calls although own instances worked
 * @property {string[]} causes the nodes' findings about the outages, or without any about the failovers, by time
 * @property {string[]} reserves
 * @property {string} abandonedAs `retired` or `forgotten`, if no instance has returned
 * @property {boolean} isOut still
 * @property {boolean} isOnReserve still
 * @property {boolean} rough the node was away for a part of the time
 * @property {boolean} lostReserve
 * @property {boolean} lostSilent callers stopped getting a silent instance before the outage ended
 */

const MENTIONED_MIN_MS = 1000; // a shorter part of a downtime is not mentioned beside a longer one
const SERVICES_NAMED_MAX = 20;
const CAUSES_IN_ORDER_MAX = 3;
const LOST_RESERVE = 'the reserve was lost meanwhile';

/** @param {string} cause */
export const isPlanned = (cause) => ['drained', 'deregistered', 'starting'].includes(cause);
/** Whether it was not brought about on purpose, as by a drain or a deregistration. @param {Downtime} downtime */
export const isUnplanned = ({ causes }) => causes.length === 0 || !causes.every(isPlanned);
/** Equal for the downtimes that one sentence can tell together. @param {Downtime} one */
export const patternOf = (one) =>
  [one.outages > 0, one.isOut, isUnplanned(one), one.onSilent > one.unserved, one.lostReserve, !one.abandonedAs].join();

/** How often and how long it was out, or without an outage on a reserve, and whether it still is.
 * @param {Downtime} one */
const extentOf = (one) => (one.outages > 0
  ? { times: one.outages, ms: one.out, lasts: one.isOut }
  : { times: one.failovers, ms: one.besideOwn, lasts: one.isOnReserve });

/** @param {number} ms */
const lengthText = (ms) => (ms < MENTIONED_MIN_MS ? 'less than a second' : duration(ms));
/** @param {Downtime} downtime */
const hasSeveralReserves = ({ reserves }) => new Set(reserves).size > 1;
/** @param {Downtime} one */
const reserveText = (one) => (one.reserves.length === 0 ? 'a reserve'
  : `${hasSeveralReserves(one) ? 'the reserves' : 'the reserve'} ${fewNames(one.reserves)}`);
/** @param {Downtime} one */
const stateText = (one) => (one.outages > 0 ? 'out' : `on ${reserveText(one)}`);
/** @param {(string | false)[]} parts */
const clauses = (...parts) => parts.filter(Boolean).join('; ');

/** The few causes of a single outage are told in their order. @param {Downtime} one @param {'its' | 'their'} whose */
function becauseText(one, whose) {
  const { causes } = one;
  const isSequence = extentOf(one).times === 1 && causes.length <= CAUSES_IN_ORDER_MAX;
  const predicates = (isSequence ? causes : Object.keys(OUTAGE_CAUSE_WORDS).filter((cause) => causes.includes(cause)))
    .flatMap((cause) => OUTAGE_CAUSE_WORDS[cause]?.past ?? []);
  const instances = `${whose} ${one.failovers > 0 ? 'own instances' : 'instances'}`;
  const reasons = [predicates.length > 0 && `${instances} ${predicates.join(isSequence ? ', and later ' : ' or ')}`,
    causes.includes('too_few') && `too few of ${instances} could take calls`].filter(Boolean);
  return reasons.length > 0 ? `, because ${reasons.join(', or ')}` : ', for an unknown cause';
}

/** Who served the callers during the outages. Lengths mean nothing if they are the sums of several services.
 * @param {Downtime} one @param {'its' | 'their'} whose @param {boolean} withLengths */
function callersText(one, whose, withLengths) {
  const least = Math.min(MENTIONED_MIN_MS, Math.max(1, one.onReserve, one.onSilent, one.unserved));
  const isWhole = (/** @type {number} */ ms) => one.out - ms < MENTIONED_MIN_MS;
  const part = (/** @type {number} */ ms, /** @type {string} */ text, end = '') =>
    ms >= least && text + (isWhole(ms) ? end : ` for ${withLengths ? lengthText(ms) : 'a time'}`);
  const served = (/** @type {string} */ has) => `${one.isOut ? `${has} served` : 'served'} ${whose} callers`;
  const get = one.isOut && !one.lostSilent && isWhole(one.onSilent) ? 'get' : 'got';
  return clauses(part(one.onReserve, `${reserveText(one)} ${served(hasSeveralReserves(one) ? 'have' : 'has')}`),
    part(one.onSilent, `callers still ${get} the silent instances`, one.lostSilent ? ' until these were removed' : ''),
    part(one.unserved, `nobody ${served('has')}`));
}

/** "it was out for 40 s, because its instances failed; nobody served its callers". @param {Downtime} one */
export function downtimeText(one) {
  const { times, ms, lasts } = extentOf(one);
  const amount = times > 1
    ? `${count(times, 'time')}, for ${one.rough ? 'about ' : ''}${lengthText(ms)} in all`
    : `for ${one.rough ? 'at most ' : ''}${lengthText(ms)}`;
  const stillBesideOwn = one.isOnReserve && !one.isOut;
  return clauses(
    `it ${lasts ? 'has been' : 'was'} ${stateText(one)} ${amount}${lasts && times > 1 ? ', and still is' : ''}` +
      becauseText(one, 'its'),
    callersText(one, 'its', true),
    one.outages > 0 && (stillBesideOwn || one.besideOwn >= MENTIONED_MIN_MS) &&
      `it ${stillBesideOwn ? 'has also been' : 'was also'} on ${reserveText(one)} for ${lengthText(one.besideOwn)}, ` +
      'while too few of its own instances could take calls',
    one.lostReserve && LOST_RESERVE,
    one.abandonedAs && `no instance returned, and it was ${one.abandonedAs}`);
}

/** @param {Downtime} downtime */
export const failbackText = (downtime) => `its own instances have taken over from ${reserveText(downtime)}`;

/** @param {Downtime[]} parts all with the same pattern @returns {Downtime} */
export function sumOf(parts) {
  const sum = { ...parts[0], causes: parts.flatMap(({ causes }) => causes),
    reserves: parts.flatMap(({ reserves }) => reserves), lostSilent: parts.some(({ lostSilent }) => lostSilent) };
  const summed =
    /** @type {const} */ (['outages', 'failovers', 'out', 'onReserve', 'onSilent', 'unserved', 'besideOwn']);
  for (const name of summed) sum[name] = parts.reduce((total, one) => total + one[name], 0);
  return sum;
}

/** "db (4 min), mail (40 s) were out, because their instances failed; nobody served their callers".
 * @param {{subject: string, downtime: Downtime}[]} parts all with the same pattern */
export function downtimesText(parts) {
  /** @type {Map<string, {times: number, ms: number}>} */
  const byService = new Map();
  for (const { subject, downtime } of parts) {
    const [{ times, ms }, before] = [extentOf(downtime), byService.get(subject) ?? { times: 0, ms: 0 }];
    byService.set(subject, { times: before.times + times, ms: before.ms + ms });
  }
  const totals = [...byService].sort((a, b) => b[1].ms - a[1].ms || (a[0] < b[0] ? -1 : 1));
  const named = totals.slice(0, SERVICES_NAMED_MAX)
    .map(([name, { times, ms }]) => `${name} (${times > 1 ? `${count(times, 'time')}, ` : ''}${lengthText(ms)})`);
  const rest = totals.slice(named.length);
  const more = rest.length > 0 ? ` and ${rest.length} more (up to ${lengthText(rest[0][1].ms)})` : '';
  const sum = sumOf(parts.map(({ downtime }) => downtime));
  const state = `${extentOf(sum).lasts ? 'are still' : 'were'} ${stateText(sum)}`;
  return clauses(`${named.join(', ')}${more} ${state}${becauseText(sum, 'their')}`, callersText(sum, 'their', false),
    sum.lostReserve && LOST_RESERVE, sum.abandonedAs && 'no instance returned');
}
