/** @import {Check, EventPage, Instance, Key} from '../lib/documents.js' */
/** @import {Overrides, OwnNode, Preservations} from '../lib/documents.js' */
/** @import {Item, Page} from '../parts/layout.js' */
import { drainButtons } from '../actions/drain_buttons.js';
import { enableButton } from '../actions/enable.js';
import { perScope, preservationItem } from '../actions/release.js';
import { keyOf, presentInstance } from '../actions/targets.js';
import { weightButton } from '../actions/weight.js';
import { loadHistoryCard } from '../history/card.js';
import { readAlertsOf } from '../lib/alerts.js';
import { instancePath, orNull, read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText, partsOf, serviceText } from '../lib/names.js';
import { hostHref, href, instanceHref, serviceHref } from '../lib/place.js';
import { ago, duration, moment, sentence } from '../lib/text.js';
import { avoidedCard } from '../parts/avoided.js';
import { CAUSES, departureSentence, eventPager, timeline } from '../parts/events.js';
import { flappingCard } from '../parts/flapping.js';
import { endpointOf, originOf, orphanItem, weightText } from '../parts/instance_list.js';
import { badge, card, facts, heading, items, link, note, outsideLink } from '../parts/layout.js';
import { causesOf, doesNotRespond, LOOKS, lookOf, patienceSentence, whySentence } from '../parts/states.js';

/** @param {Instance} instance @param {boolean} atHome only the home node learns of each renewal */
function registrationCard(instance, atHome) {
  const { host_name: name, zone, lease, check, status, reported_status: reported, not_probed: unprobed } = instance;
  const last = check?.last;
  const url = (/** @type {string | undefined} */ text) => (text ? outsideLink(text) : null);
  return card('Registration', null, facts([
    ['Copy from', originOf(instance)],
    ['Namespace', partsOf(instance.service).namespace],
    ['Group', partsOf(instance.service).group],
    ['Address', endpointOf(instance)],
    ['Secure port', instance.secure_port],
    ['Host name', name !== null && name !== instance.address && link(hostHref(name), name)],
    ['Zone', zone && link(href(['instances'], { zone }), zone)],
    ['Weight', weightText(instance)],
    ['Status', [status, status !== reported && `, reports ${reported}`]],
    ['Registered', [moment(instance.registered_at), `, through ${apiOf(instance)}`]],
    ['Check', check && checkText(check)],
    ['Last result', last && [`${sentence(last.detail)} Seen by ${last.node} `, ago(last.at),
      last.confirmed_by ? `, confirmed by ${last.confirmed_by}.` : '.']],
    ['Lease', !check &&
      `${duration(lease.duration_s * 1000)}, to be renewed every ${duration(lease.interval_s * 1000)}`],
    ['Last renewal', !check && lease.renewed_at && (atHome ? ago(lease.renewed_at) : 'Known only at its home node')],
    ['Successor', lease.successor && link(instanceHref(lease.successor), instanceText(lease.successor))],
    ['Home node', !check && instance.home_node],
    ['Crash detection', unprobed && `Off. ${sentence(unprobed.reason)}`],
    ['VIP address', instance.vip_address !== instance.service && instance.vip_address],
    ['Home page', url(instance.home_page_url)],
    ['Status page', url(instance.status_page_url)],
    ['Health check', url(instance.health_check_url)],
    ['Secure check', url(instance.secure_health_check_url)],
  ]));
}

/** @param {Check} check */
function checkText({ kind, path, service, port, interval_s: interval }) {
  if (kind === 'none') return 'None. It stays until it is deregistered.';
  const parts = [kind, path ?? service, port && `at port ${port}`, `every ${duration(interval * 1000)}`];
  return parts.filter(Boolean).join(' ');
}

/** @param {Instance} instance */
function apiOf({ api, metadata }) {
  if (api === 'eureka') return 'Eureka';
  if (Object.hasOwn(metadata, 'consul-id')) return 'Consul';
  return Object.hasOwn(metadata, 'nacos-name') ? 'Nacos' : '/v1';
}

/** @param {Instance} instance */
function metadataCard({ metadata, metadata_overrides: overrides = {} }) {
  const keys = [...new Set([...Object.keys(metadata), ...Object.keys(overrides)])].sort();
  return card('Metadata', null, keys.length === 0 ? note('None.') : facts(keys.map((key) => {
    if (!Object.hasOwn(overrides, key)) return [key, outsideLink(metadata[key])];
    const { value, registered, since } = overrides[key];
    return [key, [value, h('p.why', null, value === null ? 'Removed' : 'Overridden', ' at ', moment(since),
      registered === null ? '. The registration lacks it.' : `. Registered: ${registered}`)]];
  })));
}

/** @param {Instance} instance @param {Preservations | null} preservations @param {OwnNode} own
 * @returns {Item[]} */
function reasons(instance, preservations, own) {
  const scopes = preservations?.scopes ?? [];
  // A scope lists only its first instances.
  const listing = scopes.filter(({ preserved }) => preserved.some((key) => keyOf(key) === keyOf(instance)));
  const possible = scopes.filter(({ preserved, preserved_count: all }) => preserved.length < all);
  return [
    ...causesOf(instance).map((why) => {
      const status = why.cause === 'reported' ? instance.reported_status : instance.override?.value ?? 'UNKNOWN';
      const state = why.cause === 'late' && doesNotRespond(instance) ? 'not_responding' : why.cause;
      const look = LOOKS[state] ?? LOOKS[status.toLowerCase()];
      const patience = why.cause === instance.lease.state && instance.status === 'UP' &&
        patienceSentence(instance, own);
      return { ...look, key: why.cause, title: look.word, text: [whySentence(instance, why), patience] };
    }),
    ...perScope(listing.length > 0 ? listing : possible).map(preservationItem),
  ];
}

/** @param {Key} key @returns {Promise<Instance | null>} */
async function loadInstance(key) {
  const row = await presentInstance(key);
  if (!row) return null;
  // A row lacks the times of the lease, and long metadata.
  const rest = await read(instancePath(key)).catch(orNull(404, 410));
  return { ...row, ...rest };
}

/** @param {EventPage} history @param {boolean} newest whether this is the first page of the events */
function absence({ events }, newest) {
  const end = newest && events.find((event) => event.old_status && !event.new_status);
  if (!end) return 'This instance is not registered.';
  return ['It left at ', moment(end.at), `: ${(CAUSES[end.cause]?.[2] ?? end.cause).toLowerCase()}`,
    end.by ? ` by ${end.by}.` : end.node_address ? `, as node ${end.node_address} decided.` : '.',
    departureSentence(events),
    end.address && [' It ran on ', link(hostHref(end.address), end.address), '.']];
}

/** @param {import('../lib/place.js').Place} place @returns {Promise<Page>} */
export async function instance(place) {
  const { path: [, service, ...parts], query: { before } } = place;
  const key = { service, id: parts.join('/') };
  /** @type {[Instance | null, EventPage, OwnNode, Awaited<ReturnType<typeof loadHistoryCard>>]} */
  const [found, history, own, historyCard] = await Promise.all([
    loadInstance(key), read('events', { ...key, order: 'newest', limit: 50, before, absent: 'true' }), read('node'),
    loadHistoryCard(key, place),
  ]);
  /** @type {[Preservations | null, Overrides | null]} */
  const [preservations, absent] = await Promise.all([
    found?.lease.state === 'preserved' ? read('self-preservation') : null, found ? null : read('overrides'),
  ]);
  const { flapping, avoided } = await readAlertsOf(found?.service ?? service, key.id);
  const orphans = absent?.overrides.filter((one) => keyOf(one) === keyOf(key)) ?? [];
  const view = () => {
    const why = found ? reasons(found, preservations, own) : orphans.map(orphanItem);
    const line = card('Events', null, timeline(history.events, { named: false, partial: history.partial }),
      eventPager(history, before));
    return [
      heading({
        above: [link(href(['services']), 'Services'), ' / ', link(serviceHref(service), serviceText(service))],
        title: key.id,
        beside: badge(found ? lookOf(found) : { tone: 'quiet', icon: 'gone', word: 'Not registered' }),
        below: !found && absence(history, !before),
        actions: found && [enableButton(found), weightButton(found), drainButtons(found, { class: 'primary' })],
      }),
      flappingCard(flapping),
      avoidedCard(avoided),
      why.length > 0 && card('Why', null, items(why)),
      historyCard(),
      h(found ? 'div.columns' : 'div', { key: 'body' },
        line,
        found && h('div.stack', null,
          registrationCard(found, found.home_node === own.node_address), metadataCard(found))),
    ];
  };
  return { title: instanceText(key), view };
}
