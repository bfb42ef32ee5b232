// Episodes in which instances of one service have come, left or replaced each other.
/** @import {Episode} from './bursts.js' */
/** @import {TimedEvent} from './load.js' */
import { failureRemark, isUnexplained } from '../parts/events.js';
import { arrives, burstsOf, episodeOf, fewNames, FLAP_PAUSE_MS, idsOf, lastOf, leaves, PAUSE_MS } from './bursts.js';

const SIDE_BY_SIDE_MAX_MS = 60_000; // versions that first appear this close together were started side by side

/**
 * @typedef {{from: number, event: TimedEvent, previous?: string, alone?: boolean}} Move `alone`: the event is a whole
 *   replacement, since the id has another version than `previous`, or has restarted while it was drained.
 * @typedef {{left: TimedEvent, came: TimedEvent, previous?: string}} Replacement
 * @typedef {{episode: Episode, crashing: boolean}} Loop repeated failures, of one instance or of several
 */

/** The arrivals, departures and replacements that somebody has wanted. A return after a failure is part of that,
 * unless it brings another version. @param {TimedEvent[]} events @returns {Move[]} */
function plannedMoves(events) {
  /** @type {Map<unknown, TimedEvent>[]} */
  const [failed, left] = [new Map(), new Map()];
  return events.flatMap((event) => {
    const { from, id, version } = event;
    if (leaves(event)) {
      const planned = event.cause === 'cancelled' && !failureRemark(event);
      if (planned || !isUnexplained(event)) (planned ? left : failed).set(id, event);
      return planned ? [{ from, event }] : [];
    }
    const failure = arrives(event) && failed.get(id);
    let previous = event.previous_version;
    if (failure) {
      if (version && failure.version && version !== failure.version) previous = failure.version;
      failed.delete(id);
    } else if (arrives(event) && from - (left.get(id)?.from ?? -Infinity) <= PAUSE_MS) {
      previous = undefined; // it is paired with a departure, which has that version
    }
    const restartsDrained = event.old_status === 'OUT_OF_SERVICE' && event.changed?.includes('incarnation');
    const alone = Boolean(previous || restartsDrained);
    return alone || (arrives(event) && !failure) ? [{ from, event, previous, alone }] : [];
  });
}

/** @param {Replacement[]} replacements all have brought the same version @param {TimedEvent[]} came ordered by time */
function deploymentOf(replacements, came) {
  const [{ version }] = came;
  const left = replacements.map((one) => one.left);
  const earlier = replacements.map(({ previous }) => previous).filter((one) => one && one !== version);
  const restarts = came.some((event) => arrives(event) || event.changed?.includes('incarnation'));
  const [before, after] = [idsOf(left), idsOf(came)];
  let text = `${after} ${before !== after ? `replaced ${before}` : restarts ? 'restarted' : 'changed in place'}`;
  if (earlier.length > 0) text = `${fewNames(earlier)} → ${version ?? 'no version'}; ${text}`;
  else if (version) text += `, version ${version}`;
  return { ...episodeOf(came, 'deployment'), text, version, previous: earlier[0],
    from: Math.min(left[0].from, came[0].from), until: Math.max(lastOf(left).from, lastOf(came).from) };
}

/** @param {TimedEvent[]} events @param {string} kind @returns {Episode[]} */
function unpaired(events, kind) {
  const versions = fewNames(events.map(({ version }) => version).filter(Boolean));
  return events.length > 0 ? [episodeOf(events, kind, versions && `, version ${versions}`)] : [];
}

/** An arrival replaces an instance that leaves at about that time, unless the two have rather arrived together.
 * @param {Move[]} burst @param {Set<TimedEvent>} deployed */
function moveEpisodes(burst, deployed) {
  const added = burst.filter(({ event, alone }) => arrives(event) && !alone).map(({ event }) => event);
  const arrived = new Map();
  /** @type {[Replacement[], TimedEvent[]]} */
  const [replacements, removed] = [[], []];
  for (const { event, previous, alone } of burst) {
    if (!leaves(event)) {
      if (alone) replacements.push({ left: event, came: event, previous: previous ?? event.version });
      if (arrives(event)) arrived.set(event.id, event.from);
      continue;
    }
    const earliest = Math.max(event.from - PAUSE_MS, ((arrived.get(event.id) ?? 0) + event.from) / 2);
    arrived.delete(event.id);
    const next = added.findIndex(({ from }) => from > earliest);
    if (next < 0 || added[next].from > event.from + PAUSE_MS) removed.push(event);
    else replacements.push({ left: event, came: added.splice(next, 1)[0], previous: event.version });
  }
  for (const { left, came } of replacements) deployed.add(left).add(came);
  // A rollback is a deployment of its own, however soon it follows.
  const deployments = [...new Set(replacements.map(({ came }) => came.version))].map((version) => {
    const own = replacements.filter(({ came }) => came.version === version);
    const newcomers = new Set(own.map(({ came }) => came));
    return deploymentOf(own, burst.map(({ event }) => event).filter((event) => newcomers.has(event)));
  });
  return [...unpaired(added, 'registered'), ...unpaired(removed, 'deregistered'), ...deployments];
}

/** @param {TimedEvent[]} events of one service @param {Set<TimedEvent>} deployed gets the events of deployments */
export const deploymentEpisodes = (events, deployed) =>
  burstsOf(plannedMoves(events), PAUSE_MS).flatMap((burst) => moveEpisodes(burst, deployed));

/** When each version was first seen, and which one was seen last before it. A rollout that is stuck replaces nothing,
 * so only that tells of it. @param {TimedEvent[]} events */
function debutsIn(events) {
  /** @type {Map<string | undefined, {from: number, previous?: string}>} */
  const debuts = new Map();
  let last;
  for (const event of events.filter(({ version }) => version)) {
    const { from, version } = event;
    const follows = arrives(event) && from - (debuts.get(last)?.from ?? from) > SIDE_BY_SIDE_MAX_MS;
    if (!debuts.has(version)) debuts.set(version, { from, previous: follows ? last : undefined });
    last = version;
  }
  return debuts;
}

/** Names the deployment that has brought a crash loop, in both episodes.
 * @param {Loop[]} loops @param {Episode[]} moves @param {TimedEvent[]} events all of one service */
export function nameDeploymentsOfLoops(loops, moves, events) {
  if (loops.length === 0) return;
  const debuts = debutsIn(events);
  const deployments = moves.filter(({ kind }) => kind === 'deployment').sort((a, b) => b.from - a.from);
  for (const { episode: loop, crashing } of loops) {
    const { version } = loop;
    // Without a new version, the deployment must be just before the loop.
    const deployment = deployments.find((one) => one.version === version && one.from <= loop.from &&
      loop.from <= one.until + (one.previous ? FLAP_PAUSE_MS : PAUSE_MS));
    const debut = debuts.get(version);
    const rollout = deployment ?? (debut?.previous && loop.from - debut.from <= FLAP_PAUSE_MS ? debut : null);
    // A deployment did not bring what was there before it.
    if (!rollout ||
      loops.some(({ episode }) => episode.from < rollout.from && rollout.from <= episode.until + PAUSE_MS)) {
      if (version) loop.text = `version ${version}; ${loop.text}`;
      continue;
    }
    const { previous } = rollout;
    const since = crashing ? 'crashing since' : 'failing since';
    const change = version && previous
      ? `${previous} → ${version}; ${since} that deployment`
      : `${since} ${version ? `the deployment of ${version}` : 'a deployment'}`;
    Object.assign(loop, { text: `${change}: ${loop.text}`, previous, broken: true });
    if (deployment && !deployment.broken) {
      const text = `${deployment.text}; repeated ${crashing ? 'crashes' : 'failures'} followed`;
      Object.assign(deployment, { text, broken: true, problem: true });
    }
  }
}
