// Events as sentences, in a time line.
/** @import {EventPage, RegistryEvent} from '../lib/documents.js' */
/** @import {Tone} from './layout.js' */
import { isAhead } from '../history/gaps.js';
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText, serviceText } from '../lib/names.js';
import { instanceHref, serviceHref } from '../lib/place.js';
import { at, moment, sentence } from '../lib/text.js';
import { icon } from './icons.js';
import { link, note, pager } from './layout.js';
import { quoted, weightOf } from './states.js';

/** @type {Record<string, [Tone, string, string]>} tone, icon and words of each cause */
export const CAUSES = {
  registered: ['good', 'added', 'Registered'],
  changed: ['quiet', 'changed', 'Changed'],
  drained: ['paused', 'paused', 'Drained'],
  undrained: ['good', 'starting', 'Drain ended'],
  cancelled: ['quiet', 'removed', 'Deregistered'],
  expired: ['bad', 'late', 'Evicted'],
  unreachable: ['bad', 'down', 'Went down'],
  reachable_again: ['good', 'up', 'Reachable again'],
  conflict: ['warn', 'warning', 'Id in conflict'],
  preservation_began: ['warn', 'preserved', 'Preservation began'],
  preservation_ended: ['quiet', 'preserved', 'Preservation ended'],
  preservation_expired: ['bad', 'removed', 'Evicted after preservation'],
  preservation_released: ['quiet', 'removed', 'Evicted by a release'],
  check_failing: ['warn', 'late', 'Check times out'],
  check_passing: ['good', 'up', 'Check passes again'],
  node_left: ['quiet', 'gone', 'Node shut down'],
  node_unreachable: ['warn', 'unreachable', 'Node unreachable'],
  node_relayed: ['warn', 'changed', 'Node relayed'],
  node_back: ['good', 'up', 'Node back'],
  node_joined: ['good', 'added', 'Node joined'],
  node_started: ['good', 'starting', 'Node started'],
  outage_began: ['bad', 'down', 'Outage began'],
  outage_ended: ['good', 'up', 'Outage ended'],
  failover_began: ['warn', 'changed', 'Failover'],
  failover_ended: ['good', 'changed', 'Failback'],
  split_set: ['quiet', 'changed', 'Split set'],
  split_ended: ['quiet', 'changed', 'Split ended'],
  version_taken_back: ['warn', 'removed', 'Version taken back'],
};

const OUTAGE_CAUSES = ['outage_began', 'outage_ended', 'failover_began', 'failover_ended'];
const SPLIT_CAUSES = ['split_set', 'split_ended', 'version_taken_back'];

/** Whether an outage or a failover of a service begins or ends with it. @param {RegistryEvent} event */
const isOutageEvent = ({ cause }) => OUTAGE_CAUSES.includes(cause);

/** Also asks for the events that a node sends only on request.
 * @param {import('../lib/place.js').Query} query @returns {Promise<EventPage>} */
export const readEvents = (query) => read('events', { ...query, absent: 'true', outages: 'true' });

/** What a partial page of events means. */
export const UNREADABLE = 'The node cannot read its stored events at the moment, so older ones are missing.';

/** Whether it has left for an unknown cause: while the node was away, or for one of a later release.
 * @param {RegistryEvent} event */
export const isUnexplained = ({ cause, finding, old_status: before, new_status: after }) =>
  finding === 'cause_unknown' || Boolean(before && !after && !CAUSES[cause]);

/** Whether an id that was UP has a new incarnation, as after a restart. @param {RegistryEvent} event */
export const isRegisteredAnew = ({ old_status: before, new_status: after, changed }) =>
  before === 'UP' && (after === 'UP' || after === 'STARTING') && changed?.includes('incarnation');

/** @param {RegistryEvent} event @returns {[Tone, string, string]} */
function lookOfEvent(event) {
  if (event.finding === 'crashed') return ['bad', 'unreachable', 'Crashed'];
  if (isUnexplained(event) && ['expired', 'unknown'].includes(event.cause)) return ['quiet', 'removed', 'Removed'];
  if (event.cause === 'drained' && event.new_status === 'UP') return ['good', 'up', 'Put in service'];
  if (event.cause === 'undrained' && event.old_status === 'UP') return ['quiet', 'changed', 'Override ended'];
  if (event.finding === 'reserve_lost') return ['bad', 'down', 'Reserve lost'];
  if (event.cause === 'failover_ended' && event.finding === 'no_own') return ['good', 'added', 'First own instance'];
  if (event.cause === 'outage_began' && event.began_at) return ['bad', 'down', 'Outage goes on'];
  if (event.cause === 'outage_ended' && event.finding) return ['quiet', 'removed', 'Outage ended'];
  const reported = event.cause === 'changed' && event.new_status === 'DOWN' && event.old_status !== 'DOWN';
  const words = event.cause[0].toUpperCase() + event.cause.slice(1).replaceAll('_', ' ');
  return CAUSES[reported ? 'unreachable' : event.cause] ?? ['quiet', 'info', words];
}

/** @param {{kind?: string, name?: string}} scope */
export const scopeText = ({ kind, name }) =>
  (kind === 'all' ? 'the whole registry' : `${kind} ${serviceText(name ?? '')}`);

/** @param {RegistryEvent} event */
function changesOf(event) {
  const { old_status: before, new_status: after, changed = [], old_weight, new_weight, version } = event;
  return [
    after && before !== after && (before ? `${before} → ${after}` : `Listed as ${after}`),
    event.previous_version
      ? `Version ${event.previous_version} → ${version ?? 'none'}`
      : version && !(before && after) && `Version ${version}`,
    changed.includes('weight') && `Weight ${weightOf(old_weight)} → ${weightOf(new_weight)}`,
    changed.includes('metadata') && 'New metadata',
    changed.includes('endpoint') && 'New address or port',
    changed.includes('incarnation') && 'Registered anew',
    changed.includes('check') && 'A check has changed',
    changed.includes('other') && 'Other fields have changed',
  ].map((text) => text && `${text}. `);
}

/** @param {RegistryEvent} event @param {boolean} brief */
function detailsOf(event, brief) {
  const { cause, by, reason, until } = event;
  const node = !brief && event.node_address;
  if (cause === 'conflict') return `The host ${by} registers with the same id.`;
  const drain = event.changed?.includes('drain');
  return [
    changesOf(event),
    event.absent_id && 'While it was not registered. ',
    cause === 'expired' && !isUnexplained(event) &&
      (event.old_status === 'DOWN' ? 'It was down, and its lease ran out. ' : 'No heartbeats. '),
    reason && (drain ? [quoted(reason), '. '] : `${sentence(reason)} `),
    event.served_by && `The reserve ${event.served_by} gets calls. `,
    event.began_at &&
      [cause.startsWith('outage_') ? 'The outage began at ' : 'The failover began at ', at(event.began_at), '. '],
    event.away_since && ['Away since ', at(event.away_since), '. '],
    until && ['Until ', at(until), '. '],
    by ? ['By ', h('b', null, by), node && ` at node ${node}`, '.'] : node && `At node ${node}.`,
  ];
}

/** @param {RegistryEvent} event */
export const eventSentence = (event) => [lookOfEvent(event)[2], ' at ', at(event.at), '. ', detailsOf(event, true)];

/** Why the last instance left that has done so, and what had happened to it before.
 * @param {RegistryEvent[]} events the newest first */
export function departureSentence(events) {
  const end = events.find((event) => event.old_status && !event.new_status);
  if (!end || events.find(({ id }) => id === end.id)?.new_status) return null; // or it has returned after that
  const before = events.slice(events.indexOf(end)).find(({ id, cause, new_status: status }) =>
    id === end.id && (status === 'UP' || ['registered', 'reachable_again', 'unreachable'].includes(cause)));
  if (before?.cause === 'unreachable') {
    return [` It ${lookOfEvent(before)[2].toLowerCase()} at `, moment(before.at), `: ${before.reason}.`];
  }
  if (end.reason) return ` ${sentence(end.reason)}`;
  return ['expired', 'preservation_expired'].includes(end.cause) &&
    ' Its heartbeats had stopped, and its lease ran out.';
}

/** @typedef {{named?: boolean, brief?: boolean}} Style whether to name the instance, and to leave out the node */

/** @param {RegistryEvent} event @param {Style} style */
function entry(event, { named = true, brief = false }) {
  const { service, id = event.absent_id } = event;
  const [tone, shape, words] = lookOfEvent(event);
  const { name = '' } = event;
  const subject = service && id
    ? [named && link(instanceHref({ service, id }), instanceText({ service, id })),
      event.reserve && h('span.port', null, ' (reserve)')]
    : isOutageEvent(event) || SPLIT_CAUSES.includes(event.cause) ? link(serviceHref(name), serviceText(name))
      : event.cause.startsWith('node_') ? name : scopeText(event);
  return h(`li.${tone}`, { key: `${event.number} ${event.at} ${event.cause}` },
    at(event.at),
    h('span.mark', null, icon(shape)),
    h('div', null, h('p.lead', null, h('b', null, words), ' ', subject), h('p.why', null, detailsOf(event, brief))));
}

/** @param {RegistryEvent[]} events @param {Style & {partial?: boolean}} [style] `partial` is that of their page */
export function timeline(events, style = {}) {
  // A node numbers events as it learns of them, which may be long after their time.
  const ordered = [...events].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  return [events.length > 0 && h('ol.timeline', null, ordered.map((one) => entry(one, style))),
    style.partial ? note(UNREADABLE) : events.length === 0 && note('No events.')];
}

/** Says how far back the events reach. @param {EventPage} page @param {string | undefined} before */
export function eventPager(page, before) {
  const known = !page.partial && !isAhead(Date.parse(page.kept_since));
  const reach = known && ['The events of this node reach back to ', moment(page.kept_since), '.'];
  return pager(reach, 'before', before, page.previous);
}
