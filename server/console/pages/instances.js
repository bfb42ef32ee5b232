// All instances, and the results of the search box.
/** @import {Instance, Overrides, ServicePage} from '../lib/documents.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { changed, hostHref, href, serviceHref } from '../lib/place.js';
import { count, number } from '../lib/text.js';
import { icon } from '../parts/icons.js';
import { instanceList, loadList, orphanItem } from '../parts/instance_list.js';
import { card, heading, items, link, note } from '../parts/layout.js';
import { lookOfService, ownStates } from '../parts/service_states.js';
import { sizeOf } from '../parts/states.js';
import { welcome } from '../parts/welcome.js';

const SHORTCUTS = 6;
const ORPHANS = 100;

/** The services and hosts that the search names. @param {string} q @param {ServicePage} named
 * @param {Instance[]} instances */
function shortcuts(q, { services, total }, instances) {
  const names = new Set(instances.flatMap((one) => [one.address ?? '', one.host_name ?? '']));
  const hosts = [...names].filter((name) => name.toLowerCase().includes(q.toLowerCase()))
    .sort((a, b) => a.length - b.length || a.localeCompare(b)).slice(0, SHORTCUTS);
  return total + hosts.length > 0 && h('nav.shortcuts', { 'aria-label': 'Services and hosts' },
    services.map((one) => h(`a.${lookOfService(one).tone}`, { key: one.name, href: serviceHref(one.name) },
      icon(lookOfService(one).icon), h('b', null, serviceText(one.name)),
      ` ${number(ownStates(one).up)} of ${number(sizeOf(ownStates(one)))} up`)),
    total > services.length && h('a.quiet', { href: href(['services'], { q }) }, `All ${count(total, 'service')}`),
    hosts.map((name) =>
      h('a.quiet', { key: `/${name}`, href: hostHref(name) }, icon('host'), h('b', null, name), ' host')));
}

/** @param {import('../lib/place.js').Place} place @returns {Promise<import('../parts/layout.js').Page>} */
export async function instances(place) {
  const { zone, state, renews_at: server } = place.query;
  const q = place.query.q?.trim();
  /** @type {[Awaited<ReturnType<typeof loadList>>, ServicePage | null, Overrides | null]} */
  const [list, named, absent] = await Promise.all([
    loadList({ q, zone, renews_at: server }, place),
    q ? read('services', { q, limit: SHORTCUTS, details: true }) : null,
    ['drained', 'drains'].includes(state) && !q && !zone && !server
      ? read('overrides', { limit: ORPHANS })
      : null,
  ]);
  const { suggestion } = list.page;
  const orphans = absent?.overrides ?? [];
  const found = list.counts.instances;
  const title = q ? `Search for “${q}”` : zone ? `Zone ${zone}` : 'Instances';
  const below = [
    `${count(found, 'instance')}${q && zone ? ` in zone ${zone}` : ''}. `,
    server && `Only those that renew at ${server === '*' ? 'a Eureka server' : `the Eureka server ${server}`}. `,
    q && found === 0 && 'All words must occur in the service, id, address, host name, zone or metadata (key=value). ',
    suggestion && ['Did you mean ', link(changed({ q: suggestion }), suggestion), '?'],
  ];
  const view = () => [
    heading({ title, below }),
    named && shortcuts(q, named, list.page.instances),
    found > 0 ? instanceList(list) : !q && !zone && !server && welcome(),
    orphans.length > 0 && card('Drains of instances that have left', null,
      items(orphans.map(orphanItem)),
      absent && absent.total > ORPHANS &&
        note(`The first ${ORPHANS} of ${number(absent.total)}. GET /v1/overrides lists all.`)),
  ];
  return { title, view };
}
