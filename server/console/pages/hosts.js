// All hosts. The registry knows a host only by the address that its instances have registered.
/** @import {Host, HostPage} from '../lib/documents.js' */
import { drainHost } from '../actions/drain.js';
import { endDrainsOfHost } from '../actions/end_drain.js';
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { hostHref, href, serviceHref } from '../lib/place.js';
import { may } from '../lib/session.js';
import { count, number } from '../lib/text.js';
import { filterField } from '../parts/filter_field.js';
import { badge, button, chips, heading, link, note, pager, table } from '../parts/layout.js';
import { hostShortcut, isHost, shortcuts } from '../parts/matches.js';
import { gauge, LOOKS, overrideSentence, troubleText } from '../parts/states.js';
import { welcome } from '../parts/welcome.js';

/** @type {Record<string, string>} by the health of a host's worst instance */
const CHOICES = { failing: 'With failures', paused: 'With drains or starts', ok: 'OK' };

/** A host whose instances are all in one state has that state. Otherwise it has the words of a service.
 * @param {Host} host */
function lookOfHost({ health, instances, states }) {
  if (health === 'ok') return LOOKS.ok;
  if (instances === 0) return LOOKS.drained;
  const only = Object.keys(states).find((state) => states[state] === instances);
  return LOOKS[only ?? (health === 'failing' ? 'degraded' : 'reduced')];
}

/** @param {Host} host */
function row(host) {
  const { address, host_name: name, instances, states, services, absent_drains: absent } = host;
  const look = lookOfHost(host);
  const small = (/** @type {string} */ text) => ({ class: 'small', 'aria-label': `${text} host ${address}` });
  return h(`tr.${look.tone}`, { key: address },
    h('td.state', null, badge(look)),
    h('td.subject', null,
      h('p.lead', null, link(hostHref(address), address), name && h('span.port', null, ` ${name}`)),
      h('p.why', null, services.map((one, at) => [at > 0 && ', ', link(serviceHref(one), serviceText(one))]),
        host.services_total > services.length &&
          [' and ', link(hostHref(address), `${number(host.services_total - services.length)} more`)]),
      host.drain && h('p.why', null, overrideSentence(host.drain, null),
        absent > 0 && ` ${count(absent, 'drained instance is', 'drained instances are')} not registered now.`)),
    h('td.share', null, h('b', null, number(states.up)), ` of ${number(instances)}`),
    h('td.pictured', null, gauge(states)),
    h('td.why', null, troubleText(states)),
    h('td.buttons', null, may('operate') && (host.drain
      ? button('End drains…', () => endDrainsOfHost(address), small('End drains of'))
      : button('Drain…', () => drainHost(address), small('Drain')))));
}

/** @param {import('../lib/place.js').Place} place @returns {Promise<import('../parts/layout.js').Page>} */
export async function hosts({ query: { q, health = '', after } }) {
  /** @type {[HostPage, boolean]} */
  const [page, isExact] = await Promise.all([read('hosts', { limit: 100, q, health, after }), Boolean(q) && isHost(q)]);
  const choices = Object.entries(CHOICES).map(([value, word]) => ({ value, word, count: page.health[value] }));
  const all = choices.reduce((sum, choice) => sum + choice.count, 0);
  const heads =
    ['State', 'Host', 'Up', ...['Picture', 'Trouble', 'Actions'].map((text) => h('span.unseen', null, text))];
  const below = q
    ? [`${count(all, 'host')} with “${q}”. `, link(href(['hosts']), 'Show all')]
    : `${count(all, 'host')}.`;
  const view = () => [
    heading({ title: 'Hosts', below }),
    isExact && shortcuts('Exact match', hostShortcut(q)),
    all === 0 && !q ? welcome() : h('section.card', { 'aria-label': 'Hosts' },
      h('header', null, chips('health', health, [{ value: '', word: 'All', count: all }, ...choices]),
        filterField('q', { type: 'search', 'aria-label': 'Filter the hosts', placeholder: 'Address or name' })),
      page.hosts.length > 0 ? table('services', heads, page.hosts.map(row)) : note('No host matches.'),
      (after || page.next) &&
        pager(`${page.hosts.length} of ${count(page.total, 'host')}, troubled ones first.`, 'after', after, page.next)),
  ];
  return { title: 'Hosts', view };
}
