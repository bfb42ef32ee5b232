/** @import {EventPage} from '../lib/documents.js' */
import { field } from '../actions/dialog.js';
import { hasStatus, messageOf } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { changed, here, href } from '../lib/place.js';
import { CAUSES, eventPager, readEvents, timeline } from '../parts/events.js';
import { filterField } from '../parts/filter_field.js';
import { callout, heading, link } from '../parts/layout.js';

const TEXTS = { service: 'Service', id: 'Id', address: 'Address or network', host: 'Host', by: 'By' };
const TIMES = { since: 'From', until: 'Until' };
const FILTERS = [...Object.keys(TEXTS), ...Object.keys(TIMES), 'cause'];

/** @type {import('../parts/filter_field.js').Format} */
const LOCAL_TIME = {
  valueOf: (local) => new Date(local).toISOString(),
  textOf(time) {
    const date = new Date(time);
    return isNaN(+date) ? '' : new Date(+date - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
  },
};

function filterForm() {
  const onchange = (/** @type {any} */ { target }) => location.assign(changed({ cause: target.value }));
  return h('div.filters', { role: 'group', 'aria-label': 'Filters' },
    field('Cause', h('select', { name: 'cause', value: here().query.cause ?? '', onchange },
      h('option', { value: '' }, 'Any'),
      Object.entries(CAUSES).map(([value, [, , words]]) => h('option', { value }, words)))),
    Object.entries(TEXTS).map(([name, label]) => field(label, filterField(name, {}))),
    Object.entries(TIMES).map(([name, label]) =>
      field(label, filterField(name, { type: 'datetime-local', max: '9999-12-31T23:59' }, LOCAL_TIME))));
}

/** @param {import('../lib/place.js').Place} place @returns {Promise<import('../parts/layout.js').Page>} */
export async function events({ query }) {
  const filters = Object.fromEntries(FILTERS.map((name) => [name, query[name]]));
  /** @type {EventPage | string} a wrong filter must leave the form on the page */
  const page = await readEvents({ ...filters, before: query.before, order: 'newest', limit: 100 })
    .catch((error) => (hasStatus(error, 400) ? messageOf(error) : Promise.reject(error)));
  const view = () => [
    heading({
      title: 'Events',
      below: ['What changed, and who decided. The newest comes first. ',
        Object.values(filters).some(Boolean) && link(href(['events']), 'Clear the filters')],
    }),
    h('section.card', { 'aria-label': 'Events' },
      filterForm(),
      typeof page === 'string'
        ? h('div', { role: 'alert' }, callout('bad', page))
        : [timeline(page.events, { partial: page.partial }), eventPager(page, query.before)]),
  ];
  return { title: 'Events', view };
}
