// Sums events up as episodes, such as a deployment or an outage. `muster history` has the same rules and sentences in
// client/cli/history, and both are tested with tests/functional/histories.py.
/** @import {Gap} from '../lib/documents.js' */
/** @import {Episode} from './bursts.js' */
/** @import {TimedEvent} from './load.js' */
import { count } from '../lib/text.js';
import { failureRemark, isRegisteredAnew, isUnexplained, lookOfEvent, scopeText } from '../parts/events.js';
import { aboutService, burstsOf, byTime, fewNames, lastOf, nameOf, PAUSE_MS } from './bursts.js';
import { nodeEpisodes } from './node_episodes.js';
import { outageEpisodes } from './outages.js';

/** @param {TimedEvent[]} events */
const idsOf = (events) => fewNames(events.map((one) => one.id ?? one.absent_id));

/** @param {TimedEvent[]} events @param {string} kind @returns {Episode} */
const episodeOf = (events, kind, text = idsOf(events)) =>
  ({ from: events[0].from, until: lastOf(events).from, kind, ...aboutService(events[0]), text });

/** The arrivals and departures that somebody has wanted. A return after a failure is part of its outage.
 * @param {TimedEvent[]} events */
function plannedMoves(events) {
  const failed = new Set();
  return events.filter((event) => {
    if (!event.old_status) return event.new_status && !failed.delete(nameOf(event));
    if (event.new_status) return false;
    const planned = event.cause === 'cancelled' && !failureRemark(event);
    if (!planned && !isUnexplained(event)) failed.add(nameOf(event));
    return planned;
  });
}

/** An arrival replaces an instance that leaves at about that time, unless the two have rather arrived together.
 * @param {TimedEvent[]} burst */
function moveEpisodes(burst) {
  const added = burst.filter((event) => event.new_status);
  const arrived = new Map();
  /** @type {TimedEvent[][]} */
  const [replaced, replacing, removed] = [[], [], []];
  for (const event of burst) {
    if (event.new_status) {
      arrived.set(event.id, event.from);
      continue;
    }
    const earliest = Math.max(event.from - PAUSE_MS, ((arrived.get(event.id) ?? 0) + event.from) / 2);
    const next = added.findIndex(({ from }) => from > earliest);
    const found = next >= 0 && added[next].from <= event.from + PAUSE_MS;
    (found ? replaced : removed).push(event);
    if (found) replacing.push(...added.splice(next, 1));
  }
  const [before, after] = [idsOf(replaced), idsOf(replacing.sort(byTime))];
  return [
    added.length > 0 && episodeOf(added, 'registered'),
    removed.length > 0 && episodeOf(removed, 'deregistered'),
    replaced.length > 0 && episodeOf([...replaced, ...replacing].sort(byTime), 'deployment',
      before === after ? `${after} restarted` : `${after} replaced ${before}`),
  ].filter((one) => one !== false);
}

/** Drains, preservations and unexplained removals, which state their own reasons.
 * @param {TimedEvent[]} events @returns {Episode[]} */
function decisionEpisodes(events) {
  const decisions = events.filter((one) =>
    ['drained', 'undrained', 'preservation_began'].includes(one.cause) || isUnexplained(one));
  const keyOf = (/** @type {TimedEvent} */ one) =>
    [one.cause, one.by, one.kind ? scopeText(one) : [one.service, one.reason]].join('\n');
  return burstsOf(decisions, PAUSE_MS, keyOf).map((burst) => {
    const [{ by, forwarded, reason, kind }] = burst;
    const who = [idsOf(burst), by && (forwarded ? by : `by ${by}`)].filter(Boolean).join(', ');
    const episode = episodeOf(burst, lookOfEvent(burst[0])[2].toLowerCase(), [who, reason].filter(Boolean).join(': '));
    return kind ? { ...episode, subject: scopeText(burst[0]), path: ['events'] } : episode;
  });
}

/** @param {TimedEvent[]} events ordered by time @param {Gap[]} gaps @returns {Episode[]} the oldest first */
export function episodesOf(events, gaps) {
  return [
    ...burstsOf(plannedMoves(events), PAUSE_MS, ({ service }) => service).flatMap(moveEpisodes),
    ...burstsOf(events.filter(isRegisteredAnew), PAUSE_MS, ({ service }) => service).map((burst) =>
      episodeOf(burst, 'registered anew',
        `${idsOf(burst)}: ${count(burst.length, 'time')}, without a deregistration`)),
    ...decisionEpisodes(events), ...outageEpisodes(events), ...nodeEpisodes(events, gaps),
  ].sort(byTime);
}
