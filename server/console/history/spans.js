// Works out from events, and from the present, in which state each instance was at each time.
/** @import {Instance, Key} from '../lib/documents.js' */
/** @import {TimedGap} from './gaps.js' */
/** @import {LoadedEvents, TimedEvent} from './load_events.js' */
import { keyOf } from '../actions/targets.js';
import { isReserve } from '../lib/own_instances.js';
import { isRegisteredAnew, isUnexplained } from '../parts/events.js';
import { doesNotRespond, stateOf } from '../parts/states.js';
import { credible } from './gaps.js';

/**
 * @typedef {{from: number, until: number}} Period
 * @typedef {{from: number, state: string, event?: TimedEvent}} Change Beside those of a registered instance, the
 *   states are `absent`, `lost` (absent after a failure) and `unrecorded`.
 * @typedef {Change & Period & {merged?: number}} Span `merged` counts the spans that were too short to be drawn
 * @typedef {Key & {key: string, address: string, present?: Instance, events: TimedEvent[], spans: Span[]}} Track
 */

const WORST_FIRST = ['down', 'lost', 'not_responding', 'late', 'preserved', 'unknown', 'drained', 'out_of_service',
  'idle_reserve', 'starting', 'absent', 'unrecorded', 'up'];
/** @template T @param {T[]} list */
const lastOf = (list) => list[list.length - 1];
/** @param {{state: string}} span */
const rankOf = ({ state }) => WORST_FIRST.indexOf(state);
/** @param {{state: string}} span */
export const isFailure = (span) => rankOf(span) <= WORST_FIRST.indexOf('unknown');

/** @param {Instance} instance */
export const presentState = (instance) => (doesNotRespond(instance) ? 'not_responding' : stateOf(instance));

/** @param {TimedEvent[]} events @param {Instance | undefined} present @param {Period[]} gaps @returns {Change[]} */
function changesOf(events, present, gaps) {
  const first = (/** @type {string[]} */ ...causes) => events.find(({ cause }) => causes.includes(cause))?.cause;
  let drained = (first('drained', 'undrained') ?? (present?.override && 'undrained')) === 'undrained';
  let silent = first('check_failing', 'check_passing') === 'check_passing';
  const mayBeIdle = present ? isReserve(present) && present.reported_status !== 'OUT_OF_SERVICE' : events[0].reserve;
  const stateAt = (/** @type {string | null | undefined} */ status) => {
    if (status === 'OUT_OF_SERVICE' && (drained || mayBeIdle)) return drained ? 'drained' : 'idle_reserve';
    return status === 'UP' && silent ? 'not_responding' : status?.toLowerCase();
  };
  let status = events.length > 0 ? events[0].old_status : present?.status;
  /** @type {Change[]} */
  const changes = [{ from: 0, state: events.length > 0 ? stateAt(status) ?? 'absent' : 'unrecorded' }];
  if (present && events.length === 0) {
    changes.push({ from: Date.parse(present.registered_at), state: stateAt(status) ?? 'unknown' });
  }
  /** No event tells how it came into this state, so that was in one of the gaps. @param {number} until */
  const catchUp = (until, state = 'absent') => {
    const { from } = lastOf(changes);
    const between = gaps.filter((gap) => gap.until > from && gap.from < until);
    if (between.length === 0) return;
    changes.push({ from: Math.max(from, between[0].from), state: 'unrecorded' },
      { from: Math.min(until, lastOf(between).until), state });
  };
  for (const event of events) {
    const { from, cause } = event;
    if (event.old_status !== status) catchUp(from, stateAt(event.old_status));
    status = event.new_status;
    drained = cause === 'drained' || (cause === 'undrained' ? status === 'OUT_OF_SERVICE' : drained);
    silent = cause === 'check_failing' || (silent && cause !== 'check_passing' && Boolean(status) && status !== 'DOWN');
    if (!status && !event.old_status) continue;
    const failed = cause === 'cancelled' ? event.remark : !isUnexplained(event);
    const state = stateAt(status) ?? (failed ? 'lost' : 'absent');
    if (state !== lastOf(changes).state || isRegisteredAnew(event)) changes.push({ from, state, event });
  }
  const [last, state] = [lastOf(changes), present && presentState(present)];
  // A late heartbeat is no event, so only the present one is known.
  const doubt = present?.status === 'UP' && present.lease.state !== 'ok' && present.lease.state;
  const since = doubt && present.why.find(({ cause }) => cause === doubt)?.since;
  if (state && since && state !== last.state) changes.push({ from: Math.max(last.from, Date.parse(since)), state });
  else if (state ? state !== last.state : status) catchUp(Infinity, state);
  return changes;
}

/** What a node has seen while it was cut off stays in view.
 * @param {Change[]} changes @param {TimedGap[]} gaps @param {Period} period @returns {Span[]} */
function spansOf(changes, gaps, period) {
  return changes.flatMap((change, index) => {
    let from = Math.max(change.from, period.from);
    const until = Math.min(changes[index + 1]?.from ?? Infinity, period.until);
    const spans = [];
    for (const gap of gaps) {
      if (gap.until <= from || gap.from >= until || (gap.isolated && change.event && from > gap.from)) continue;
      spans.push({ ...change, from, until: gap.from },
        { state: 'unrecorded', from: Math.max(from, gap.from), until: Math.min(until, gap.until) });
      from = gap.until;
    }
    return [...spans, { ...change, from, until }].filter((span) => span.until > span.from);
  });
}

/** One track for each instance that was registered in the period. Those that left first come first, and then those
 * that came first, so a deployment looks like stairs, and the instances of a lost host are neighbours.
 * @param {LoadedEvents} history @param {Instance[]} instances @param {boolean} complete whether these are all
 * @param {Period} period @returns {Track[]} */
export function tracksOf(history, instances, complete, period) {
  const gaps = credible(history.gaps);
  /** @type {Map<string, Track>} */
  const tracks = new Map();
  const trackOf = (/** @type {Key & {address?: string | null}} */ { service, id, address }) => {
    const key = keyOf({ service, id });
    const track = tracks.get(key) ?? { key, service, id, address: '', events: [], spans: [] };
    tracks.set(key, Object.assign(track, address && { address }));
    return track;
  };
  for (const event of history.events) {
    const { service, id = event.absent_id, address } = event;
    if (service && id) trackOf({ service, id, address }).events.push(event);
  }
  for (const instance of instances) trackOf(instance).present = instance;
  const isOwn = (/** @type {Track} */ { present, events }) => (present ? !isReserve(present) : !lastOf(events).reserve);
  return [...tracks.values()].filter((track) => history.withReserves || isOwn(track)).flatMap((track) => {
    track.spans = spansOf(changesOf(track.events, track.present, complete || track.present ? gaps : []), gaps, period);
    const listed = track.spans.filter(({ state }) => !['absent', 'lost', 'unrecorded'].includes(state));
    return listed.length > 0 ? { track, came: listed[0].from, left: lastOf(listed).until } : [];
  }).sort((a, b) => a.left - b.left || a.came - b.came || a.track.address.localeCompare(b.track.address))
    .map(({ track }) => track);
}

/** The version that the instance has or had last, after the one before it: "3.1.0 → 3.2.0". @param {Track} track */
export function versionsOf({ events, present }) {
  const seen = [...events.flatMap((event) => [event.previous_version, event.version]), present?.metadata.version];
  const changes = seen.filter(Boolean).filter((version, index, all) => version !== all[index - 1]);
  return present && !present.metadata.version ? '' : changes.slice(-2).join(' → ');
}

/** Joins neighbours that are together no longer than `widthMs`. The worst of them stands for all.
 * @param {Span[]} spans @param {number} widthMs */
export function coarse(spans, widthMs) {
  /** @type {Span[]} */
  const drawn = [];
  for (const span of spans) {
    const last = lastOf(drawn);
    if (!last || span.until - last.from > widthMs) {
      drawn.push(span);
    } else {
      const worst = rankOf(span) < rankOf(last) ? span : last;
      drawn[drawn.length - 1] = { ...worst, from: last.from, until: span.until, merged: (last.merged ?? 1) + 1 };
    }
  }
  return drawn;
}
