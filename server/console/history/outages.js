// Episodes in which instances have failed.
/** @import {Episode} from './bursts.js' */
/** @import {TimedEvent} from './load.js' */
import { duration } from '../lib/text.js';
import { failsOpen, failureRemark, isCrash, isUnexplained } from '../parts/events.js';
import { aboutService, burstsOf, byTime, fewNames, lastOf, nameOf, PAUSE_MS } from './bursts.js';

const FLAPS_MIN = 3;
const FLAP_PAUSE_MS = 3_600_000;
const HOST_PAUSE_MS = 90_000; // the leases of a dead host end within this time, by default
const SHUTDOWN_MAX_MS = 60_000; // Spring reports DOWN just before it deregisters

/** @typedef {{from: number, until: number, event: TimedEvent, kind: string, reason: string, end: string,
 *   called?: boolean, endedUnseen?: boolean, reported?: boolean}} Outage One failure of one instance. `kind` is empty
 *   if it has turned out to be a shutdown. `called`: it was UP after its last event. `reported`: it reported DOWN. */

/** @param {TimedEvent} event */
function failureIn(event) {
  const { cause, old_status: before, new_status: after } = event;
  if (!before || isUnexplained(event)) return null;
  if (cause === 'check_failing' && after === 'UP') {
    return { kind: 'late', reason: 'its check timed out, but it stayed in the lists' };
  }
  if (failureRemark(event)) return { kind: 'crashed', reason: failureRemark(event) };
  if (!after && cause !== 'cancelled') {
    return { kind: 'lost', reason: 'it had fallen silent earlier, and its lease ran out' };
  }
  if (after !== 'DOWN' || before === 'DOWN' || cause === 'drained') return null;
  const reported = ['changed', 'registered', 'undrained', 'reachable_again'].includes(cause) && !event.finding;
  const reason = event.reason || (reported ? 'it reported DOWN' : 'it went down');
  return { kind: isCrash(event) ? 'crashed' : 'down', reason, reported };
}

/** @param {TimedEvent[]} events */
function outagesIn(events) {
  /** @type {Outage[]} */
  const outages = [];
  /** @type {Map<string, Outage>} */
  const open = new Map();
  for (const event of events.filter(({ id }) => id)) {
    const { from, cause, old_status: before, new_status: after } = event;
    const failure = failureIn(event);
    let outage = open.get(nameOf(event));
    const failsAnew = outage && cause === 'check_failing' && from - outage.from > FLAP_PAUSE_MS;
    if (outage && before === 'UP' && (!outage.called || failsAnew)) {
      // It had recovered before this event, as when the node was away then.
      Object.assign(outage, { end: 'up again', endedUnseen: true });
      open.delete(nameOf(event));
      outage = undefined;
    }
    if (failure && (!outage || outage.end || before === 'STARTING')) {
      outage = { from, until: from, event, ...failure, end: '' };
      outages.push(outage);
      open.set(nameOf(event), outage);
    }
    if (!outage) continue;
    if (failure && failure.kind !== 'lost') Object.assign(outage, { reported: false }, failure);
    outage.called = after === 'UP';
    if (cause === 'undrained' && outage.kind === 'late') continue; // its check still times out
    if (!after) {
      const end = cause === 'cancelled' ? 'deregistered' : isUnexplained(event) ? 'removed' : 'evicted';
      Object.assign(outage, { until: from, end });
      const soon = from - outage.from <= SHUTDOWN_MAX_MS;
      if (cause === 'cancelled' && outage.reported && soon) outage.kind = '';
    } else if (cause === 'check_passing' || (after === 'UP' && before !== 'UP' && !failsOpen(event))) {
      Object.assign(outage, { until: from, end: 'up again' });
      open.delete(nameOf(event));
    }
  }
  return outages.filter(({ kind }) => kind);
}

/** @param {Outage[]} group */
function outcomeOf(group) {
  const back = group.filter(({ end }) => end === 'up again').length;
  const { from, until, end, endedUnseen } = lastOf(group);
  if (back === 0) return end ? `${end}, and not up since` : 'no recovery is recorded';
  if (group.length === 1) return `up again ${endedUnseen ? 'at an unknown time' : `after ${duration(until - from)}`}`;
  return back === group.length ? 'up again' : `${back} of ${group.length} up again`;
}

/** @param {Outage[]} group @param {string} kind @param {string} text @returns {Episode} */
function episodeOf(group, kind, text) {
  const until = group.reduce((latest, one) => Math.max(latest, one.until), 0);
  return { from: group[0].from, until, kind, ...aboutService(group[0].event), text };
}

/** @param {Outage[]} group @param {boolean} withServices */
function outageText(group, withServices) {
  const names = group.map(({ event }) => (withServices ? nameOf(event) : event.id));
  const all = fewNames(names);
  return `${all}${all === lastOf(names) ? '' : ' failed. Last cause'}: ${lastOf(group).reason}; ${outcomeOf(group)}`;
}

/** @param {TimedEvent[]} events */
export function outageEpisodes(events) {
  /** @type {[Episode[], Outage[], Outage[]]} */
  const [episodes, silent, rest] = [[], [], []];
  for (const group of burstsOf(outagesIn(events), FLAP_PAUSE_MS, ({ event }) => nameOf(event))) {
    const last = lastOf(group);
    if (group.length >= FLAPS_MIN) {
      const verb = group.every(({ kind }) => kind === 'crashed') ? 'crashed' : 'failed';
      episodes.push(episodeOf(group, 'flapping',
        `${last.event.id} ${verb} ${group.length} times. Last cause: ${last.reason}; ${outcomeOf([last])}`));
      continue;
    }
    // Only a host that runs can refuse a connection or send a report.
    for (const one of group) {
      (one.kind === 'crashed' || one.reported || !one.event.address ? rest : silent).push(one);
    }
  }
  for (const group of burstsOf(silent.sort(byTime), HOST_PAUSE_MS, ({ event }) => event.address)) {
    const subject = String(group[0].event.address);
    const host = { subject, path: ['hosts', subject] };
    if (group.every(({ event }) => nameOf(event) === nameOf(group[0].event))) rest.push(...group);
    else episodes.push({ ...episodeOf(group, 'failures on host', outageText(group, true)), ...host });
  }
  return [...episodes, ...burstsOf(rest.sort(byTime), PAUSE_MS, ({ kind, event }) => kind + event.service)
    .map((group) => episodeOf(group, group[0].kind, outageText(group, false)))];
}
