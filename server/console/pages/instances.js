// All instances, and the results of the search box.
/** @import {Overrides, Service, ServicePage} from '../lib/documents.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { changed, href } from '../lib/place.js';
import { count, number } from '../lib/text.js';
import { instanceList, loadList, orphanItem } from '../parts/instance_list.js';
import { card, heading, items, link, note } from '../parts/layout.js';
import { hostShortcut, serviceCalled, serviceShortcut, shortcuts } from '../parts/matches.js';
import { welcome } from '../parts/welcome.js';

const SHORTCUTS = 6;
const ORPHANS = 100;

/** The services and hosts that the search names, the exact ones first.
 * @param {string} q @param {Promise<import('../parts/instance_list.js').List>} list */
async function loadShortcuts(q, list) {
  /** @type {[ServicePage, Service | undefined, Awaited<typeof list>]} */
  const [{ services, total }, exact, { page }] =
    await Promise.all([read('services', { q, limit: SHORTCUTS, details: true }), serviceCalled(q), list]);
  const first = exact ? [services.find(({ name }) => name === exact.name) ?? exact] : [];
  const named = [...first, ...services.filter(({ name }) => name !== exact?.name)];
  const names = new Set(page.instances.flatMap((one) => [one.address ?? '', one.host_name ?? '']));
  const hosts = [...names].filter((name) => name.toLowerCase().includes(q.toLowerCase()))
    .sort((a, b) => a.length - b.length || a.localeCompare(b));
  return total + hosts.length > 0 && shortcuts('Services and hosts',
    named.map(serviceShortcut),
    total > named.length && h('a.quiet', { href: href(['services'], { q }) }, `All ${count(total, 'service')}`),
    hosts.slice(0, SHORTCUTS).map(hostShortcut),
    hosts.length > SHORTCUTS && h('a.quiet', { key: 'hosts', href: href(['hosts'], { q }) }, 'All matching hosts'));
}

/** @param {import('../lib/place.js').Place} place @returns {Promise<import('../parts/layout.js').Page>} */
export async function instances(place) {
  const { zone, state, renews_at: server } = place.query;
  const q = place.query.q?.trim();
  const loading = loadList({ q, zone, renews_at: server }, place);
  /** @type {[Awaited<typeof loading>, import('../lib/dom.js').Child, Overrides | null]} */
  const [list, named, absent] = await Promise.all([
    loading,
    q && loadShortcuts(q, loading),
    ['drained', 'drains'].includes(state) && !q && !zone && !server
      ? read('overrides', { limit: ORPHANS })
      : null,
  ]);
  const { suggestion, exact = 0, total } = list.page;
  const orphans = absent?.overrides ?? [];
  const found = list.counts.instances;
  const title = q ? `Search for “${q}”` : zone ? `Zone ${zone}` : 'Instances';
  const below = [
    `${count(found, 'instance')}${q && zone ? ` in zone ${zone}` : ''}. `,
    exact > 0 && exact < total && `${count(exact, 'exact match comes', 'exact matches come')} first. `,
    server && `Only those that renew at ${server === '*' ? 'a Eureka server' : `the Eureka server ${server}`}. `,
    q && found === 0 && 'All words must occur in the service, id, address, host name, zone or metadata (key=value). ',
    suggestion && ['Did you mean ', link(changed({ q: suggestion }), suggestion), '?'],
  ];
  const view = () => [
    heading({ title, below }),
    named,
    found > 0 ? instanceList(list) : !q && !zone && !server && welcome(),
    orphans.length > 0 && card('Drains of instances that have left', null,
      items(orphans.map(orphanItem)),
      absent && absent.total > ORPHANS &&
        note(`The first ${ORPHANS} of ${number(absent.total)}. GET /v1/overrides lists all.`)),
  ];
  return { title, view };
}
