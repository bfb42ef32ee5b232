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
 * @property {{from: number, cause: string}[]} phases what each beginning has said; none if only its end is known
 * @property {string[]} reserves
 * @property {string} ending the finding of its end, unless that is the usual return
 * @property {number} [returned] of an abandoned failover: when own instances took over after all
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

/** @param {Context} context @param {number} after @param {number} before */
const firstRecovery = (context, after, before) => between(context, after, before).find(recovers);

/** From then until `before`, the node has watched the service without a break. Earlier, outages may be missing.
 * @param {Context} context @param {number} before */
const endOfLastGap = ({ gaps }, before) =>
  Math.max(0, ...gaps.filter(({ from }) => from < before).map(({ until }) => Math.min(until, before)));

/** A node that was away may never record the end. The first recovery of an instance then stands for it.
 * @param {Interval} open @param {number} before @param {Context} context */
function closeIfEndWasMissed(open, before, context) {
  const gap = open.phases.at(-1)?.cause !== 'too_few' && context.gaps.find(({ until }) => until >= open.confirmed);
  const recovery = gap && firstRecovery(context, Math.max(open.confirmed, gap.from), before);
  if (recovery) Object.assign(open, { until: recovery.from, open: false });
}

/** Applies an event to the outages, or to the failovers. Its `began_at` counts unless the service has recovered since.
 * @param {Step} event @param {Interval[]} intervals @param {Context} context */
function take(event, intervals, context) {
  const { from, finding = '', began_at: beganAt } = event;
  const [isEnd, failover] = [event.cause.endsWith('_ended'), event.cause.startsWith('failover_')];
  const hadOnlyReserves = finding === 'no_own'; // that is its normal state, and no failover
  if (hadOnlyReserves && !isEnd) return;
  const claimed = beganAt ? Math.min(Date.parse(beganAt), from) : from;
  const last = intervals.at(-1);
  if (last?.open && (beganAt || !isEnd)) {
    closeIfEndWasMissed(last, Math.max(claimed, endOfLastGap(context, from)), context);
  }
  const lastEnd = intervals.at(last?.open ? -2 : -1)?.until ?? 0;
  const known = last?.open ? last.from : from;
  // A partial failover outlasts recoveries, and the recovery that ends an interval may be recorded just before the end.
  const doubtedUntil = isEnd && !last?.open ? endOfLastGap(context, known) : known;
  const isCredible = beganAt && claimed >= lastEnd &&
    (finding === 'too_few' || !firstRecovery(context, claimed, doubtedUntil));
  if (!last?.open) {
    if (isEnd && !isCredible) {
      if (failover && (!finding || hadOnlyReserves) && last && isAbandonment(last.ending)) last.returned ??= from;
      return;
    }
    if (from < lastEnd) return; // it has been told already
    intervals.push({ from, until: 0, confirmed: 0, failover, open: true, phases: [], reserves: [], ending: '' });
  }
  const open = lastOf(intervals);
  if (isCredible) open.from = Math.min(open.from, claimed);
  if (event.served_by) open.reserves.push(...event.served_by.split(', '));
  if (isEnd) {
    Object.assign(open, { until: from, open: false, ending: hadOnlyReserves ? '' : finding });
  } else {
    open.confirmed = from;
    if (open.phases.length === 0 || beganAt) open.phases.push({ from, cause: causeOf(event, context) });
  }
}

/** Outages and failovers in the order of their beginnings. @param {TimedEvent[]} events @param {Context} context */
function intervalsIn(events, context) {
  /** @type {Interval[][]} */
  const [outages, failovers] = [[], []];
  for (const event of events) {
    const { from, cause, finding } = event;
    take(event, cause.startsWith('failover_') ? failovers : outages, context);
    // From then on, living on the reserve is the normal state of the service.
    if (isAbandonment(finding)) take({ from, cause: 'failover_ended', finding }, failovers, context);
  }
  // A service that was taken away on purpose had no outage.
  const real = outages.filter(({ phases, ending }) =>
    !isAbandonment(ending) || !phases.every(({ cause }) => isPlanned(cause)));
  const intervals = [...real, ...failovers];
  for (const one of intervals.filter(({ open }) => open)) {
    one.until = Math.max(one.from, now());
    closeIfEndWasMissed(one, Infinity, context);
  }
  return intervals.sort(byTime);
}

/** Divides the time of the outages by what their callers got.
 * @param {Interval[]} outages @param {Interval[]} failovers @param {Context} context */
function callersFate(outages, failovers, context) {
  const timeOnReserve = (/** @type {number} */ from, /** @type {number} */ until) =>
    failovers.reduce((sum, other) => sum + Math.max(0, Math.min(until, other.until) - Math.max(from, other.from)), 0);
  const fate = { onReserve: 0, onSilent: 0, unserved: 0, lostSilent: false };
  for (const outage of outages) {
    fate.onReserve += timeOnReserve(outage.from, outage.until);
    for (const [index, phase] of outage.phases.entries()) {
      // A node that learns of an outage from its peers does not learn since when the reserve has served.
      const from = index === 0 && failovers.length === 0 ? outage.from : phase.from;
      const until = outage.phases[index + 1]?.from ?? outage.until;
      const rest = Math.max(0, until - from - timeOnReserve(from, until));
      if (phase.cause === 'no_response' || phase.cause === 'preserved') {
        fate.onSilent += rest;
        fate.lostSilent ||=
          between(context, from, until).some((one) => one.old_status === 'UP' && one.new_status !== 'UP');
      } else if (phase.cause) {
        fate.unserved += rest;
      }
    }
  }
  return fate;
}

/** @param {Interval[]} run @param {Context} context @returns {Downtime} */
function downtimeOf(run, context) {
  const [outages, failovers] = [false, true].map((wanted) => run.filter(({ failover }) => failover === wanted));
  const fate = callersFate(outages, failovers, context);
  const causes = (outages.length > 0 ? outages : failovers).flatMap(({ phases }) => phases.map(({ cause }) => cause));
  const { ending } = endsLast(run);
  return {
    outages: outages.length, failovers: failovers.length, out: lengthOf(outages), ...fate,
    besideOwn: lengthOf(failovers) - fate.onReserve, reserves: failovers.flatMap(({ reserves }) => reserves),
    causes: causes.filter(Boolean).filter((cause, index, all) => cause !== all[index - 1]),
    abandonedAs: isAbandonment(ending) ? ending : '',
    isOut: outages.some(({ open }) => open), isOnReserve: failovers.some(({ open }) => open),
    rough: run.some(({ from, until }) => isInterrupted(context.gaps, from, until)),
    lostReserve: failovers.some((one) => one.ending === 'reserve_lost'),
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
    const until = failover.returned ?? failover.until;
    return { from: until, until, kind: 'failback', ...about, text: failbackText(downtime), downtime };
  };
  const all = intervalsIn(events, context);
  const told = groupsOf(all, 0).filter((group) => endsLast(group).until >= since).flat();
  const runs = groupsOf(told, FLAP_PAUSE_MS).flatMap((run) => {
    const downtime = downtimeOf(run, context);
    const failover = run.filter((one) => one.failover).at(-1);
    return [{
      from: run[0].from, until: run.reduce((last, one) => Math.max(last, one.open ? one.from : one.until), 0),
      kind: failover ? 'failover' : 'outage', ...about, text: downtimeText(downtime), downtime,
      problem: downtime.outages > 0 || !downtime.abandonedAs, open: downtime.isOut || downtime.isOnReserve,
    }, ...(failover && !failover.open && !failover.ending ? [failback(failover)] : [])];
  });
  return [...all.filter(({ returned }) => returned && returned >= since).map(failback), ...runs];
}
