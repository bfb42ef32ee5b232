// Episodes in which instances have failed.
/** @import {Episode} from './bursts.js' */
/** @import {Loop} from './deployments.js' */
/** @import {TimedGap} from './gaps.js' */
/** @import {TimedEvent} from './load.js' */
import { count, duration } from '../lib/text.js';
import { failureRemark, isCrash, isRegisteredAnew, isUnexplained, recovers } from '../parts/events.js';
import {
  aboutService, burstsOf, byTime, episodeOf, fewNames, FLAP_PAUSE_MS, labelOf, lastOf, nameOf, PAUSE_MS,
  SHUTDOWN_MAX_MS,
} from './bursts.js';
import { isInterrupted, liesIn } from './gaps.js';

const FLAPS_MIN = 3;
const HOST_PAUSE_MS = 90_000; // the leases of a dead host end within this time, by default

/** @typedef {{from: number, until: number, event: TimedEvent, kind: string, reason: string, end: string,
 *   called?: boolean, endedUnseen?: boolean, reported?: boolean}} Failure One failure of one instance. `kind` is empty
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
    const earlier = before === 'DOWN' ? 'was down' : 'had fallen silent earlier';
    return { kind: 'lost', reason: `it ${earlier}, and its lease ran out` };
  }
  if (after !== 'DOWN' || before === 'DOWN' || cause === 'drained') return null;
  const reported = ['changed', 'registered', 'undrained', 'reachable_again'].includes(cause) && !event.finding;
  const reason = (cause !== 'undrained' && event.reason) || (reported ? 'it reported DOWN' : 'it went down');
  return { kind: isCrash(event) ? 'crashed' : 'down', reason, reported };
}

/** @param {TimedEvent[]} events */
function failuresIn(events) {
  /** @type {Failure[]} */
  const failures = [];
  /** @type {Map<string, Failure>} */
  const open = new Map();
  for (const event of events.filter(({ id }) => id)) {
    const { from, cause, old_status: before, new_status: after } = event;
    const sign = failureIn(event);
    let failure = open.get(nameOf(event));
    const failsAnew = failure && cause === 'check_failing' && from - failure.from > FLAP_PAUSE_MS;
    if (failure && before === 'UP' && (!failure.called || failsAnew)) {
      // It had recovered before this event, as when the node was away then.
      Object.assign(failure, { end: 'up again', endedUnseen: true });
      open.delete(nameOf(event));
      failure = undefined;
    }
    if (sign && (!failure || failure.end || before === 'STARTING')) {
      failure = { from, until: from, event, ...sign, end: '' };
      failures.push(failure);
      open.set(nameOf(event), failure);
    }
    if (!failure) continue;
    if (sign && sign.kind !== 'lost') Object.assign(failure, { reported: false }, sign);
    failure.called = after === 'UP';
    if (cause === 'undrained' && failure.kind === 'late') continue; // its check still times out
    if (!after) {
      const end = cause === 'cancelled' ? 'deregistered' : isUnexplained(event) ? 'removed' : 'evicted';
      Object.assign(failure, { until: from, end });
      const soon = from - failure.from <= SHUTDOWN_MAX_MS;
      if (cause === 'cancelled' && failure.reported && soon) failure.kind = '';
    } else if (recovers(event)) {
      Object.assign(failure, { until: from, end: 'up again' });
      open.delete(nameOf(event));
    }
  }
  return failures.filter(({ kind }) => kind);
}

/** Only a host that runs can refuse a connection or send a report. And in a gap, or before the first event, the crash
 * that has led to an eviction is missing. @param {Failure} failure @param {TimedGap[]} gaps */
const mayBeOfHost = ({ from, kind, reported, event }, gaps) =>
  !reported && event.address && !liesIn(gaps, from) && (kind !== 'lost' || event.old_status !== 'DOWN');

/** @param {Failure} failure @param {TimedGap[]} gaps */
const causeText = ({ from, kind, reason }, gaps) =>
  (kind === 'lost' && liesIn(gaps, from) ? 'its lease ran out, and what led to that is not recorded' : reason);

/** @param {Failure[]} group @param {TimedGap[]} gaps */
function outcomeOf(group, gaps) {
  const back = group.filter(({ end }) => end === 'up again').length;
  const { from, until, end, endedUnseen } = lastOf(group);
  if (back === 0) return end ? `${end}, and not up since` : 'no recovery is recorded';
  if (group.length > 1) return back === group.length ? 'up again' : `${back} of ${group.length} up again`;
  if (endedUnseen) return 'up again at an unknown time';
  return `up again after ${isInterrupted(gaps, from, until) ? 'at most ' : ''}${duration(until - from)}`;
}

/** @param {Failure[]} group @param {TimedGap[]} gaps @param {boolean} [withServices] @returns {Episode} */
function episodeOfFailures(group, gaps, withServices) {
  const [{ from, kind, event: first }] = group;
  const names = group.map(({ event }) => (withServices ? labelOf(event) : event.id));
  const instances = new Set(group.map(({ event }) => nameOf(event))).size;
  const repeats = group.length > 1 ? `, ${count(group.length, 'time')}` : '';
  const cause = `${instances === 1 ? repeats : ' failed. Last cause'}: ${causeText(lastOf(group), gaps)}`;
  return {
    from, until: group.reduce((latest, one) => Math.max(latest, one.until), 0), kind, ...aboutService(first),
    text: `${fewNames(names)}${cause}; ${outcomeOf(group, gaps)}`, instances,
    version: group.every(({ event }) => event.version === first.version) ? first.version : undefined,
    problem: true, open: group.some(({ end }) => end !== 'up again'),
  };
}

/** @param {Failure[]} group */
const areCrashes = (group) => group.every(({ kind }) => kind === 'crashed');

/** @param {Failure[]} group @param {TimedGap[]} gaps @returns {Episode} */
function flappingEpisode(group, gaps) {
  const [episode, last] = [episodeOfFailures(group, gaps), lastOf(group)];
  const least = isInterrupted(gaps, episode.from - PAUSE_MS, episode.until + PAUSE_MS) ? 'at least ' : '';
  const text = `${last.event.id} ${areCrashes(group) ? 'crashed' : 'failed'} ${least}${group.length} times. ` +
    `Last cause: ${causeText(last, gaps)}; ${outcomeOf([last], gaps)}`;
  return { ...episode, kind: 'flapping', text, open: last.end !== 'up again' };
}

/** The crashes of one service, its flapping instances, and the ids that were registered anew.
 * @param {TimedEvent[]} events @param {TimedGap[]} gaps
 * @param {Failure[]} waiting gets the other failures, which may be the fault of a host */
export function crashEpisodes(events, gaps, waiting) {
  /** @type {[Episode[], Loop[], Failure[]]} */
  const [episodes, loops, crashes] = [[], [], []];
  /** @type {Map<unknown, Episode[]>} by id */
  const flapping = new Map();
  const add = (/** @type {Episode} */ episode, /** @type {Failure[]} */ group) => {
    episodes.push(episode);
    if (group.length >= FLAPS_MIN) loops.push({ episode, crashing: areCrashes(group) });
  };
  // Each version has its own count, so that a loop begins with the version that has it.
  for (const group of burstsOf(failuresIn(events), FLAP_PAUSE_MS, ({ event }) => `${event.id}\n${event.version}`)) {
    if (group.length >= FLAPS_MIN) {
      add(flappingEpisode(group, gaps), group);
      flapping.set(group[0].event.id, [...flapping.get(group[0].event.id) ?? [], lastOf(episodes)]);
    } else {
      for (const one of group) (one.kind === 'crashed' ? crashes : waiting).push(one);
    }
  }
  for (const group of burstsOf(crashes.sort(byTime), PAUSE_MS)) add(episodeOfFailures(group, gaps), group);
  const isInLoop = (/** @type {TimedEvent} */ { id, from }) =>
    (flapping.get(id) ?? []).some((loop) => loop.from - PAUSE_MS <= from && from <= loop.until + PAUSE_MS);
  const anew = events.filter((event) => isRegisteredAnew(event) && !event.previous_version);
  for (const burst of burstsOf(anew, PAUSE_MS, isInLoop)) {
    const times = `: ${count(burst.length, 'time')}, without a deregistration`;
    episodes.push({ ...episodeOf(burst, 'registered anew', times), detail: isInLoop(burst[0]) });
  }
  return { episodes, loops };
}

/** @param {Failure[]} waiting those of all services @param {TimedGap[]} gaps */
export function remainingEpisodes(waiting, gaps) {
  /** @type {[Episode[], Failure[], Failure[]]} */
  const [episodes, silent, rest] = [[], [], []];
  for (const one of waiting.sort(byTime)) (mayBeOfHost(one, gaps) ? silent : rest).push(one);
  for (const group of burstsOf(silent, HOST_PAUSE_MS, ({ event }) => event.address)) {
    const subject = String(group[0].event.address);
    const host = { kind: 'failures on host', subject, path: ['hosts', subject], version: undefined };
    if (group.every(({ event }) => nameOf(event) === nameOf(group[0].event))) rest.push(...group);
    else episodes.push({ ...episodeOfFailures(group, gaps, true), ...host });
  }
  return [...episodes, ...burstsOf(rest.sort(byTime), PAUSE_MS, ({ kind, event }) => kind + event.service)
    .map((group) => episodeOfFailures(group, gaps))];
}
