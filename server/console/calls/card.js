// "Called by" and "Calls" of one service, as a graph of three columns. The names are ordinary links in lists, and only
// the lines between them are drawn.
/** @import {Alerts, CallEnd, Calls, ServicePage} from '../lib/documents.js' */
/** @import {Look} from '../parts/layout.js' */
/** @import {Place} from '../lib/place.js' */
import { messageOf, read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { changed } from '../lib/place.js';
import { number } from '../lib/text.js';
import { icon } from '../parts/icons.js';
import { card, items, link, note } from '../parts/layout.js';
import { readServices } from '../parts/service_list.js';
import { lookOfService, SERVICE_STATES } from '../parts/service_states.js';
import { LOOKS } from '../parts/states.js';
import { endLink, missingNodesCallout, unknownNameItem, unseenSentence } from './words.js';

const ROWS = 6; // on each side, until the user asks for all
const LIMIT = 1000;

/** @typedef {{end: CallEnd, look?: Look}} Box */

/** @param {Box} box */
function boxItem({ end, look }) {
  const remark = end.service ? end.guess && `a guess by address ${end.address}` : 'unnamed client';
  return h(`li.${look?.tone ?? 'quiet'}`, { key: end.service ?? `/${end.address}`, class: Boolean(remark) && 'unsure' },
    endLink(end), look && h('span.state', null, icon(look.icon), look.word), remark && h('small', null, remark));
}

/** One line from the middle of each row to the middle of the other edge. The drawing is stretched over the list.
 * @param {Box[]} boxes @param {boolean} incoming */
function lines(boxes, incoming) {
  const middle = boxes.length / 2;
  const frame = { key: `lines ${incoming}`, class: boxes.length > 0 && 'arrow', style: `--rows: ${boxes.length}` };
  return h('div.lines', frame, boxes.length > 0 &&
    h('svg', { viewBox: `0 0 2 ${boxes.length}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
      boxes.map(({ end }, row) => {
        const [from, to] = incoming ? [row + 0.5, middle] : [middle, row + 0.5];
        return h('path', { d: `M0 ${from}C1 ${from} 1 ${to} 2 ${to}`, class: (end.guess || !end.service) && 'unsure' });
      })));
}

/** @param {string} title @param {Box[]} boxes @param {number} total */
function side(title, boxes, total) {
  return [h('h3', { key: title }, `${title} `, h('span', null, number(total))),
    h('ul', { key: `list ${title}`, 'aria-label': title },
      boxes.length > 0 ? boxes.map(boxItem) : h('li.none', null, 'None seen'))];
}

/** The looks of the services that are in trouble. The card works without them. */
async function loadTroubles() {
  const states = SERVICE_STATES.filter((state) => !['ok', 'reduced'].includes(state));
  /** @type {[ServicePage | null, Alerts | null]} */
  const [page, alerts] =
    await Promise.all([readServices(states, { limit: LIMIT }).catch(() => null), read('alerts').catch(() => null)]);
  /** @type {Map<string | null, Look>} */
  const looks = new Map(alerts?.flapping.map(({ service }) => [service, LOOKS.flapping]));
  for (const service of page?.services ?? []) looks.set(service.name, lookOfService(service));
  return looks;
}

/** Returns the view of the card.
 * @param {string} service @param {Place} place */
export async function loadCallsCard(service, { query }) {
  /** @type {[Calls | string, Map<string | null, Look>]} */
  const [calls, looks] = await Promise.all([read('calls', { service, limit: LIMIT }).catch(messageOf), loadTroubles()]);
  if (typeof calls === 'string') return () => card('Callers', null, note(calls));
  const unknown = calls.unknown_names ?? [];
  for (const { name } of unknown) looks.set(name, { tone: 'warn', icon: 'search', word: 'No such service' });
  // What is in trouble comes first, then what is certain.
  const rank = (/** @type {Box} */ { end, look }) =>
    (look && !end.guess ? 0 : 1 + Number(end.guess) + 2 * Number(!end.service));
  const boxes = (/** @type {CallEnd[]} */ ends) => ends.map((end) => ({ end, look: looks.get(end.service) }))
    .sort((a, b) => rank(a) - rank(b)).slice(0, query.calls === 'all' ? LIMIT : ROWS);
  const [callers, callees] = [boxes(calls.called_by), boxes(calls.calls)];
  const isLong = Math.max(calls.called_by.length, calls.calls.length) > ROWS;
  const more = isLong && (query.calls === 'all'
    ? link(changed({ calls: null }), 'Show fewer') : link(changed({ calls: 'all' }), 'Show all'));
  return (/** @type {string} */ name) => card('Callers', more,
    missingNodesCallout(calls.missing_nodes),
    callers.length + callees.length > 0 && h('div.calls', null,
      side('Called by', callers, calls.called_by.length), lines(callers, true),
      h(`p.self.${looks.get(name)?.tone ?? 'quiet'}`, null, serviceText(name)),
      lines(callees, false), side('Calls', callees, calls.calls.length)),
    items(unknown.map(unknownNameItem)),
    note(callers.length + callees.length === 0 && 'No caller is seen, and no service that it calls. ',
      calls.truncated && 'The lists are cut short. ', unseenSentence(calls)));
}
