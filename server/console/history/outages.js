// The nodes say when an outage or a failover of a service begins and ends. These rules pair the events, and sum up.
/** @import {Episode} from './bursts.js' */
/** @import {Downtime} from './downtime.js' */
/** @import {TimedGap} from './gaps.js' */
/** @import {TimedEvent} from './load.js' */
import { now } from '../lib/text.js';
import { failureRemark, recovers } from '../parts/events.js';
import { aboutService, byTime, FLAP_PAUSE_MS, lastOf, SHUTDOWN_MAX_MS } from './bursts.js';
import { downtimeText, failbackText, isPlanned } from './downtime.js';
import { isInterrupted } from './gaps.js';

/**
 * @typedef {object} Interval One outage, or one failover.
 * @property {number} from
 * @property {number} until the present, if it is open
 * @property {number} confirmed when it was last said to have begun
 * @property {boolean} failover
 * @property {boolean} open
 * @property {string} cause
 * @property {string[]} reserves
 * @property {string} ending the finding of its end
 *
 * @typedef {{ofInstances: TimedEvent[], gaps: TimedGap[]}} Context what else is known of the service and the node
 * @typedef {Pick<TimedEvent, 'from' | 'cause' | 'finding' | 'began_at' | 'served_by'>} Step
 */

/** @param {string | undefined} ending */
const isAbandonment = (ending) => ending === 'retired' || ending === 'forgotten';
/** @param {Interval[]} intervals */
const endsLast = (intervals) => intervals.reduce((a, b) => (b.until > a.until ? b : a));
/** @param {Interval[]} intervals */
const lengthOf = (intervals) => intervals.reduce((sum, { from, until }) => sum + until - from, 0);
/** The events of instances after one time and before another.
 * @param {Context} context @param {number} after @param {number} before */
const between = ({ ofInstances }, after, before) => ofInstances.filter(({ from }) => after < from && from < before);

/** A report of DOWN may turn out to be the first step of a shutdown.
 * @param {Step} beginning @param {Context} context */
function causeOf({ from, finding = '' }, context) {
  const shutsDown = finding === 'reported_down' && between(context, from - 1, from + SHUTDOWN_MAX_MS)
    .some((one) => one.cause === 'cancelled' && one.old_status === 'DOWN' && !failureRemark(one));
  return shutsDown ? 'deregistered' : finding;
}

/** A node that was away may never record the end. The first recovery of an instance then stands for it.
 * @param {Interval} open @param {number} before @param {Context} context */
function closeIfEndWasMissed(open, before, context) {
  const gap = open.cause !== 'too_few' && context.gaps.find(({ until }) => until >= open.confirmed);
  const recovery = gap && between(context, Math.max(open.confirmed, gap.from), before).find(recovers);
  if (recovery) Object.assign(open, { until: recovery.from, open: false });
}

/** Applies an event to the outages, or to the failovers. An end also tells of its beginning.
 * @param {Step} event @param {Interval[]} intervals @param {Context} context */
function take(event, intervals, context) {
  const isEnd = event.cause.endsWith('_ended');
  const began = isEnd ? Date.parse(event.began_at ?? '') : event.from;
  if (began && intervals.at(-1)?.open) closeIfEndWasMissed(lastOf(intervals), began, context);
  if (!intervals.at(-1)?.open) {
    if (!began || began < (intervals.at(-1)?.until ?? 0)) return; // it has been told already
    intervals.push({ from: Math.min(began, event.from), until: 0, confirmed: 0,
      failover: event.cause.startsWith('failover_'), open: true, cause: '', reserves: [], ending: '' });
  }
  const open = lastOf(intervals);
  if (event.served_by) open.reserves.push(event.served_by);
  if (isEnd) {
    if (began) open.from = Math.min(open.from, Math.max(began, intervals.at(-2)?.until ?? 0));
    Object.assign(open, { until: event.from, open: false, ending: event.finding ?? '' });
  } else {
    Object.assign(open, { confirmed: event.from, cause: open.cause || causeOf(event, context) });
  }
}

/** Outages and failovers in the order of their beginnings. @param {TimedEvent[]} events @param {Context} context */
function intervalsIn(events, context) {
  /** @type {Interval[][]} */
  const [outages, failovers] = [[], []];
  for (const event of events) {
    const { from, cause, finding } = event;
    // It has lived on its reserve from the start.
    if (finding === 'no_own') take({ from, cause: 'failover_began' }, failovers, context);
    take(event, cause.startsWith('failover_') ? failovers : outages, context);
    // From then on, living on the reserve is the normal state of the service.
    if (isAbandonment(finding)) take({ from, cause: 'failover_ended', finding }, failovers, context);
  }
  // A service that was taken away on purpose had no outage.
  const real = outages.filter(({ cause, ending }) => !isAbandonment(ending) || (cause && !isPlanned(cause)));
  const intervals = [...real, ...failovers];
  for (const one of intervals.filter(({ open }) => open)) {
    one.until = Math.max(one.from, now());
    closeIfEndWasMissed(one, Infinity, context);
  }
  return intervals.sort(byTime);
}

/** @param {Interval[]} run @param {Context} context @returns {Downtime} */
function downtimeOf(run, context) {
  const [outages, failovers] = [false, true].map((wanted) => run.filter(({ failover }) => failover === wanted));
  let [onReserve, onSilent, unserved, lostSilent] = [0, 0, 0, false];
  for (const { from, until, cause } of outages) {
    const both = failovers.reduce((sum, other) =>
      sum + Math.max(0, Math.min(until, other.until) - Math.max(from, other.from)), 0);
    onReserve += both;
    if (cause === 'no_response' || cause === 'preserved') {
      onSilent += until - from - both;
      lostSilent ||= between(context, from, until).some((one) => one.old_status === 'UP' && one.new_status !== 'UP');
    } else if (cause) {
      unserved += until - from - both;
    }
  }
  const { ending } = endsLast(run);
  return {
    outages: outages.length, failovers: failovers.length, out: lengthOf(outages), onReserve, onSilent, unserved,
    shared: lengthOf(failovers) - onReserve, reserves: failovers.flatMap(({ reserves }) => reserves),
    causes: (outages.length > 0 ? outages : failovers).map(({ cause }) => cause).filter(Boolean),
    abandonedAs: isAbandonment(ending) ? ending : '',
    isOut: outages.some(({ open }) => open), isOnReserve: failovers.some(({ open }) => open),
    rough: run.some(({ from, until }) => isInterrupted(context.gaps, from, until)),
    lostReserve: failovers.some((one) => one.ending === 'reserve_lost'), lostSilent,
  };
}

/** Begins a new group where nothing has lasted for longer than the pause.
 * @param {Interval[]} intervals @param {number} pauseMs */
function groupsOf(intervals, pauseMs) {
  /** @type {Interval[][]} */
  const groups = [];
  let reach = -Infinity;
  for (const one of intervals) {
    if (one.from - reach > pauseMs) groups.push([]);
    lastOf(groups).push(one);
    reach = Math.max(reach, one.until);
  }
  return groups;
}

/** The times in which one service had no own instance that worked, or needed its reserve.
 * @param {TimedEvent[]} events ordered by time; they may begin before `since`
 * @param {Context} context @param {number} since @returns {Episode[]} */
export function outageEpisodes(events, context, since) {
  const about = aboutService({ service: events[0].name });
  const failback = (/** @type {Interval} */ failover) => {
    const downtime = downtimeOf([failover], context);
    const { until } = failover;
    return { from: until, until, kind: 'failback', ...about, text: failbackText(downtime), downtime };
  };
  const told = groupsOf(intervalsIn(events, context), 0).filter((group) => endsLast(group).until >= since).flat();
  const runs = groupsOf(told.filter(({ ending }) => ending !== 'no_own'), FLAP_PAUSE_MS).flatMap((run) => {
    const downtime = downtimeOf(run, context);
    const failover = run.filter((one) => one.failover).at(-1);
    return [{
      from: run[0].from, until: run.reduce((last, one) => Math.max(last, one.open ? one.from : one.until), 0),
      kind: failover ? 'failover' : 'outage', ...about, text: downtimeText(downtime), downtime,
      problem: downtime.outages > 0 || !downtime.abandonedAs, open: downtime.isOut || downtime.isOnReserve,
    }, ...(failover && !failover.open && !failover.ending ? [failback(failover)] : [])];
  });
  return [...told.filter(({ ending }) => ending === 'no_own').map(failback), ...runs];
}
