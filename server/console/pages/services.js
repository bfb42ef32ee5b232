/** @import {Service, ServicePage, Summary} from '../lib/documents.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { href } from '../lib/place.js';
import { count } from '../lib/text.js';
import { chips, heading, link, note, pager } from '../parts/layout.js';
import { serviceCalled, serviceShortcut, shortcuts } from '../parts/matches.js';
import { readServices, serviceTable } from '../parts/service_list.js';
import { SERVICE_STATES, serviceCounts } from '../parts/service_states.js';
import { LOOKS } from '../parts/states.js';
import { welcome } from '../parts/welcome.js';

/** @param {import('../lib/place.js').Place} place @returns {Promise<import('../parts/layout.js').Page>} */
export async function services({ query: { q, health = '', after } }) {
  /** @type {[ServicePage, Summary, Service | undefined]} */
  const [page, summary, exact] = await Promise.all([
    readServices(health ? [health] : SERVICE_STATES, { limit: 100, details: true, q, after }), read('summary'),
    q ? serviceCalled(q) : undefined]);
  const choices =
    SERVICE_STATES.map((value) => ({ value, word: LOOKS[value].word, count: serviceCounts(summary)[value] ?? 0 }));
  const all = choices.reduce((sum, choice) => sum + choice.count, 0);
  const below = q
    ? [`${count(page.total, 'name')} with “${q}”. `, link(href(['services']), 'Show all')]
    : `${count(all, 'service')} with ${count(summary.instances, 'instance')}.`;
  const view = () => [
    heading({ title: 'Services', below }),
    exact && shortcuts('Exact match', serviceShortcut(exact)),
    all === 0 ? welcome() : h('section.card', { 'aria-label': 'Services' },
      !q && h('header', null, chips('health', health, [{ value: '', word: 'All', count: all }, ...choices])),
      page.services.length > 0 ? serviceTable(page.services) : note('No service matches.'),
      (after || page.next) &&
        pager(`${page.services.length} of ${count(page.total, 'service')}, troubled ones first.`,
          'after', after, page.next)),
  ];
  return { title: 'Services', view };
}
