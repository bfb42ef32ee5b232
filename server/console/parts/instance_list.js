// The table of instances with its filters and its selection, for a service, a host and a search.
/** @import {Counts, Instance, InstancePage, Overrides, States} from '../lib/documents.js' */
/** @import {Place, Query} from '../lib/place.js' */
/** @import {Item} from './layout.js' */
import { drain } from '../actions/drain.js';
import { drainButtons } from '../actions/drain_buttons.js';
import { enableButton } from '../actions/enable.js';
import { endDrains } from '../actions/end_drain.js';
import { keyOf, matching, picked } from '../actions/targets.js';
import { weightButton } from '../actions/weight.js';
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText, serviceText } from '../lib/names.js';
import { isReserve } from '../lib/own_instances.js';
import { hostHref, href, instanceHref, serviceHref } from '../lib/place.js';
import { may, session } from '../lib/session.js';
import { count, number } from '../lib/text.js';
import { labelsOf } from './labels.js';
import { badge, button, cell, chips, link, note, pager, table } from './layout.js';
import { matchLine } from './matches.js';
import {
  causesOf, countStates, lookOf, overrideSentence, ownWeight, STATES, weightOf, whySentences,
} from './states.js';

const ROWS = 50;

/** @type {Record<string, Query>} by `state` in the URL. The last two cut across the states, and have no tab. */
const FILTERS = {
  '': {},
  up: { status: 'UP', lease: 'ok' },
  late: { status: 'UP', lease: 'late', not_responding: false },
  not_responding: { not_responding: true },
  preserved: { status: 'UP', lease: 'preserved' },
  down: { status: 'DOWN' },
  unknown: { status: 'UNKNOWN' },
  starting: { status: 'STARTING' },
  drained: { status: 'OUT_OF_SERVICE', drained: true },
  out_of_service: { status: 'OUT_OF_SERVICE', drained: false, idle: false },
  idle_reserve: { idle: true },
  drains: { drained: true },
  unreachable: { unreachable: true },
};

/** @typedef {{page: InstancePage, counts: Counts, states: States, query: Query, state: string, after?: string}} List */

/** It outlasts updates and paging. Other filters start a new one, so it never has rows that they hide. */
const selection = { of: '', all: false, rows: /** @type {Map<string, Instance>} */ (new Map()) };

function clearSelection() {
  selection.all = false;
  selection.rows.clear();
}

/** @param {Query} scope which instances the page is about @param {Place} place @returns {Promise<List>} */
export async function loadList(scope, { query: { state = '', after } }) {
  if (!Object.hasOwn(FILTERS, state)) state = '';
  const query = { ...scope, ...FILTERS[state] };
  const [page, all] = await Promise.all([
    read('instances', { ...query, order: scope.q ? 'match' : 'health', limit: ROWS, after }),
    state && read('instances', { ...scope, limit: 0 }),
  ]);
  const { counts } = all || page;
  return { page, counts, states: await countStates(counts, scope), query, state, after };
}

/** @param {List} list @param {Instance[]} rows @param {string} label */
function checkbox({ page }, rows, label) {
  const chosen = rows.filter((row) => selection.all || selection.rows.has(keyOf(row))).length;
  const onchange = () => {
    if (selection.all) for (const row of page.instances) selection.rows.set(keyOf(row), row);
    selection.all = false;
    for (const row of rows) {
      if (chosen === rows.length) selection.rows.delete(keyOf(row));
      else selection.rows.set(keyOf(row), row);
    }
    session.repaint();
  };
  const state = { checked: chosen === rows.length, indeterminate: chosen > 0 && chosen < rows.length };
  return h('label.pick', null, h('input', { type: 'checkbox', 'aria-label': label, ...state, onchange }));
}

/** @param {List} list */
function selectionBar({ page, query }) {
  const size = selection.all ? page.total : selection.rows.size;
  const targets = selection.all ? matching(query) : picked([...selection.rows.values()]);
  /** @param {() => void} change */
  const repainting = (change) => () => {
    change();
    session.repaint();
  };
  return size > 0 && h('div.selection', { role: 'group', 'aria-label': 'Selection' },
    h('b', null, `${number(size)} selected`),
    size < page.total && button(`Select all ${number(page.total)}`, repainting(() => (selection.all = true)),
      { class: 'plain', key: 'all' }),
    h('span.gap'),
    button('Drain…', () => drain(targets), { class: 'primary' }),
    button('End drains…', () => endDrains(targets)),
    button('Clear', repainting(clearSelection), { class: 'plain', key: 'clear' }));
}

/** @param {Instance} instance */
export function endpointOf({ address, host_name: name, port, secure_port: securePort }) {
  const host = address ?? name;
  return host && [link(hostHref(host), host), (port ?? securePort) && h('span.port', null, `:${port ?? securePort}`)];
}

/** The link of muster-sync that has copied the instance, which leads to all its copies. @param {Instance} instance */
export function originOf({ metadata: { 'muster-origin': origin } }) {
  return origin && link(href(['instances'], { q: `muster-origin=${origin}` }), origin);
}

/** @param {Instance} instance */
export function weightText(instance) {
  const [weight, overrides] = [number(ownWeight(instance)), instance.metadata_overrides];
  if (!overrides?.weight) return weight;
  return [h('b', null, weight), h('span.port', null, ` was ${number(weightOf(overrides.weight.registered))}`)];
}

/** @param {List} list @param {Instance} instance */
function row(list, instance) {
  const { service, id, zone } = instance;
  const look = lookOf(instance);
  const origin = originOf(instance);
  return h(`tr.${look.tone}`, { key: keyOf(instance) },
    may('operate') && h('td.picker', null,
      may('operate', service) && checkbox(list, [instance], `Select ${serviceText(service)} ${id}`)),
    h('td.state', null, badge(look)),
    h('td.subject', null,
      h('p.lead', null,
        !list.query.service && [h('a.owner', { href: serviceHref(service) }, serviceText(service)), ' / '],
        link(instanceHref(instance), id), ' ', labelsOf(instance, 5)),
      typeof list.query.q === 'string' && list.query.q && matchLine(instance, list.query.q),
      (origin || isReserve(instance)) &&
        h('p.why', null, isReserve(instance) ? 'Reserve' : 'Copy', origin && [' from ', origin]),
      causesOf(instance).length > 0 &&
        h('p.why', null, whySentences(instance, list.query.service ? list.page.services[service] : undefined))),
    cell('Host', endpointOf(instance)),
    cell('Zone', zone && link(href(['instances'], { zone }), zone)),
    cell('Weight', weightText(instance)),
    h('td.buttons', null,
      [enableButton, weightButton, drainButtons].map((make) => make(instance, { class: 'small' }))));
}

/** A drain whose instance has left. @param {Overrides['overrides'][0]} override @returns {Item} */
export function orphanItem(override) {
  return {
    key: keyOf(override),
    tone: 'quiet',
    icon: 'paused',
    title: [link(instanceHref(override), instanceText(override)), ' will be drained if it returns'],
    text: overrideSentence(override, null),
    aside: drainButtons({ ...override, override }, { class: 'small' }),
  };
}

/** @param {List} list @param {import('../lib/dom.js').Child} [aside] further filters */
export function instanceList(list, aside) {
  const { page, counts, states, state, after } = list;
  const filters = JSON.stringify(list.query);
  if (selection.of !== filters) clearSelection();
  selection.of = filters;
  const choices = [{ value: '', word: 'All', count: counts.instances },
    ...Object.entries(STATES).map(([value, { word }]) => ({ value, word, count: states[value] }))];
  const first = page.exact ? 'exact matches' : 'troubled ones';
  const operable = page.instances.filter((one) => may('operate', one.service));
  const heads = [
    may('operate') && (operable.length > 0 ? checkbox(list, operable, 'Select all on this page') : h('span')),
    'State', 'Instance', 'Host', 'Zone', 'Weight', h('span.unseen', null, 'Actions'),
  ];
  return h('section.card', { key: 'instances', 'aria-label': 'Instances' },
    h('header', null, chips('state', state, choices), aside),
    page.instances.length > 0
      ? table('instances', heads, page.instances.map((one) => row(list, one)))
      : note('No instance matches.'),
    (after || page.next) &&
      pager(`${page.instances.length} of ${count(page.total, 'instance')}, ${first} first.`,
        'after', after, page.next),
    may('operate') && selectionBar(list));
}
