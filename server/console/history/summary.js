// Makes a history short enough for one screen.
/** @import {Episode} from './bursts.js' */
import { count } from '../lib/text.js';
import { burstsOf, fewNames, inOrder, isOfRegistry, isOutage, PAUSE_MS } from './bursts.js';
import { downtimesText, isUnplanned, patternOf, sumOf } from './downtime.js';

// Episodes of more services than this are folded into one line. Problems and new versions have the higher limit.
const UNFOLDED_ROUTINE_MAX = 3;
const UNFOLDED_NOTABLE_MAX = 5;
const LEADING_OUTAGES_MAX = 5; // so many get a line before any other problem does

/** @param {Episode} episode */
const bringsVersion = ({ kind, previous }) => kind === 'deployment' && Boolean(previous);
/** @param {Episode[]} group */
const subjectsOf = (group) => [...new Set(group.map(({ subject }) => subject))];

/** Outages by a failure come before those by a drain, and before partial failovers. @param {Episode} line */
function partOf({ downtime, problem }) {
  if (downtime && problem) return downtime.outages > 0 && isUnplanned(downtime) ? 0 : 1;
  return problem ? 2 : 3;
}

/** Two episodes of one subject may have the same instances, as a deployment and its rollback do.
 * @param {Episode[]} group */
function instancesText(group) {
  /** @type {Map<string, number>} */
  const most = new Map();
  for (const { subject, instances = 0 } of group) most.set(subject, Math.max(most.get(subject) ?? 0, instances));
  const sum = [...most.values()].reduce((a, b) => a + b, 0);
  return `${most.size < group.length ? 'at least ' : ''}${count(sum, 'instance')}`;
}

/** @param {Episode[]} group @param {string} link the word before the subjects @returns {Episode} */
function folded(group, link) {
  return { ...group[0], version: undefined, inGap: group.some(({ inGap }) => inGap),
    until: group.reduce((latest, { until }) => Math.max(latest, until), 0),
    text: `${instancesText(group)} ${link} ${fewNames(subjectsOf(group))}${group[0].remark ?? ''}` };
}

/** @param {Episode[]} group @returns {Episode} */
function lineOfMany(group) {
  const ofHosts = group[0].path[0] === 'hosts';
  const line = folded(group, ofHosts ? 'on' : 'of');
  if (bringsVersion(line)) line.text += ', with new versions';
  if (line.problem && line.kind !== 'drained') line.text += line.open ? '; not all are up again' : '; up again';
  if (line.kind === 'failback') {
    line.text = `the own instances of ${fewNames(subjectsOf(group))} have taken over from their reserves`;
  } else if (line.downtime) {
    const parts = group.flatMap(({ subject, downtime }) => (downtime ? { subject, downtime } : []));
    Object.assign(line, { text: downtimesText(parts), downtime: sumOf(parts.map(({ downtime }) => downtime)) });
  }
  return { ...line, subject: count(subjectsOf(group).length, ofHosts ? 'host' : 'service'), path: [] };
}

/** Leaves out the episodes that are part of another, and folds what has happened to a host or to many services into
 * one line, which has no path. Outages come first, then other problems, then routine; within each part the oldest.
 * @param {Episode[]} episodes @returns {Episode[]} */
export function summaryOf(episodes) {
  const standsAlone = (/** @type {Episode} */ one) => one.broken || isOfRegistry(one);
  const lines = episodes.filter(standsAlone);
  const foldable = episodes.filter((one) => !standsAlone(one) && !one.detail);
  const rest = foldable.filter(({ host }) => !host);
  const keyOf = (/** @type {Episode} */ one) => [one.kind, Boolean(one.open), bringsVersion(one), one.remark,
    one.downtime && one.kind !== 'failback' && patternOf(one.downtime)].join('\n');
  for (const group of burstsOf(foldable.filter(({ host }) => host), PAUSE_MS, (one) => `${one.host}\n${keyOf(one)}`)) {
    const [{ host = '' }] = group;
    if (subjectsOf(group).length === 1) rest.push(...group);
    else lines.push({ ...folded(group, 'of'), subject: `host ${host}`, path: ['hosts', host] });
  }
  const others = burstsOf(rest.sort(inOrder), PAUSE_MS, keyOf).flatMap((group) => {
    const max = group[0].problem || bringsVersion(group[0]) ? UNFOLDED_NOTABLE_MAX : UNFOLDED_ROUTINE_MAX;
    return subjectsOf(group).length > max ? lineOfMany(group) : group;
  });
  return [...lines, ...others].map((line) => ({
    ...line,
    text: line.text + (line.kind === 'drained' && line.open ? '; no end is recorded' : '') +
      (line.inGap ? ' (events may be missing)' : ''),
  })).sort((a, b) => partOf(a) - partOf(b) || inOrder(a, b));
}

/** @param {Episode} line */
function rankOf(line) {
  if (line.problem && line.downtime && isUnplanned(line.downtime)) return line.open ? -2 : -1;
  if (line.broken) return 0;
  if (line.problem) return line.open ? 1 : 2;
  if (bringsVersion(line)) return 3;
  return ['registered', 'deregistered'].includes(line.kind) ? 5 : 4;
}

/** Keeps the lines of a summary that matter most, in their order. After a few outages, each kind of problem gets a
 * line before any gets a second. @param {Episode[]} lines @param {number} max */
export function mostNotable(lines, max) {
  const turns = new Map([['outage', 1 - LEADING_OUTAGES_MAX]]);
  const claims = [...lines].reverse().sort((a, b) => rankOf(a) - rankOf(b)).map((line) => {
    if (!line.problem) return { line, turn: lines.length };
    const kind = isOutage(line) ? 'outage' : line.kind;
    const turn = turns.get(kind) ?? 0;
    turns.set(kind, turn + 1);
    return { line, turn };
  });
  const kept = new Set(claims.sort((a, b) => a.turn - b.turn).slice(0, max).map(({ line }) => line));
  return lines.filter((line) => kept.has(line));
}
