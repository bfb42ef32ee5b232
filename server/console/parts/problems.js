// One item for each problem. An alert, a note, a preservation and a failing instance often tell of the same one.
/** @import {Alert, Instance, InstancePage, Note, OverdueHost, OwnNode} from '../lib/documents.js' */
/** @import {Preservation, Summary} from '../lib/documents.js' */
/** @import {Child} from '../lib/dom.js' */
/** @import {Item} from './layout.js' */
import { drainHost } from '../actions/drain.js';
import { lossesOf, NO_LOSSES, serviceNames } from '../actions/losses.js';
import { perScope, preservationItem } from '../actions/release.js';
import { findPresent, keyOf } from '../actions/targets.js';
import { addCallers } from '../calls/problems.js';
import { instancePath, orNull, read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText, serviceText } from '../lib/names.js';
import { hostHref, href, instanceHref, serviceHref } from '../lib/place.js';
import { may } from '../lib/session.js';
import { count, moment, number, sentence } from '../lib/text.js';
import { avoidedItems } from './avoided.js';
import { alertLink, clusterProblems } from './cluster.js';
import { drainItem, forgottenHosts } from './drains.js';
import { flappingItems } from './flapping.js';
import { button, link } from './layout.js';
import { outageItem } from './outages.js';
import { serviceCounts } from './service_states.js';
import { lookOf, patienceSentence, whySentences } from './states.js';

const ROWS = 6; // of each kind; a link leads to the rest
const HOSTS = 3;
const ALERTS_OF_SERVICES = ['MusterChecksTimeOut', 'MusterServiceMostlySilent', 'MusterServiceFailedOver',
  'MusterServiceOnReserve', 'MusterServiceStopped'];

/** @typedef {Item & {service?: string, host?: string | null, whole?: boolean, out?: boolean, served?: boolean,
 *   down?: boolean, preserves?: boolean, flaps?: boolean, forgotten?: boolean, avoided?: boolean}} Problem `whole`: it
 *   is about a whole service, which is `out` if no own instance works, `served` if its reserve gets calls, and `down`
 *   if callers find no instance that renews. */

/** @param {Instance} instance @returns {Item} */
function instanceItem(instance) {
  const look = lookOf(instance);
  const name = link(instanceHref(instance), instanceText(instance));
  const title = [name, ` is ${look.word.toLowerCase()}`];
  return { ...look, key: keyOf(instance), title, text: whySentences(instance) };
}

/** @param {Instance[]} instances @param {(one: Instance) => unknown} by @returns {Instance[][]} the largest first */
function grouped(instances, by) {
  const groups = new Map();
  for (const one of instances) groups.set(by(one), [...(groups.get(by(one)) ?? []), one]);
  return [...groups.values()].sort((a, b) => b.length - a.length);
}

/** Groups by service. If that makes too many items, the instances of several services on one host share one.
 * @param {Instance[]} instances */
function groupsOf(instances) {
  const byService = (/** @type {Instance[]} */ some) => grouped(some, ({ service }) => service);
  if (byService(instances).length <= ROWS) return byService(instances);
  const hosts = grouped(instances, (one) => one.address ?? one).filter((group) => byService(group).length > 1);
  return [...hosts, ...byService(instances.filter((one) => !hosts.some((group) => group.includes(one))))];
}

/** @param {Instance[]} group @param {boolean} cutShort whether there may be more @param {OwnNode} own
 * @returns {Promise<Problem>} */
async function groupItem(group, cutShort, own) {
  const [first] = group;
  const { service, address: host } = first;
  const whole = first.check && first.status === 'UP' && await read(instancePath(first)).catch(orNull(404, 410));
  const why = [whySentences(first), whole && patienceSentence({ ...first, ...whole }, own)];
  /** @type {Problem} It is only a warning while other instances take the calls. */
  const single = { ...instanceItem(first), tone: 'warn', service, host, text: why };
  if (group.length === 1) return single;
  const size = ` has ${cutShort ? 'at least ' : ''}${count(group.length, 'failing instance')}`;
  const text = ['For example ', link(instanceHref(first), instanceText(first)), ': ', why];
  return group.every((one) => one.service === service)
    ? { ...single, key: service, title: [link(serviceHref(service), serviceText(service)), size], text }
    : { key: `${host}`, tone: 'warn', icon: 'host', host,
      title: ['Host ', link(hostHref(`${host}`), host), size], text };
}

/** @param {OverdueHost} host @returns {Promise<Problem>} */
async function overdueItem({ address, host_name: name, instances, up }) {
  const { emptied, callersFind } = up > 0
    ? await findPresent([{ host: address }]).then(lossesOf).catch(() => NO_LOSSES) // the dialog warns too
    : NO_LOSSES;
  return {
    key: address,
    host: address,
    tone: 'bad',
    icon: 'host',
    title: ['Host ', link(hostHref(address), address), name && ` (${name})`, ' may be dead'],
    text: [`It has ${count(instances, 'instance')}, and none shows a sign of life.`,
      up > 0 && ' A drain stops the calls at once.',
      emptied.length > 0 && h('b', null, ` But it takes the last UP instance of ${serviceNames(emptied)} away, `,
        `so callers find ${callersFind}.`)],
    aside: up > 0 && may('operate') && button('Drain host…', () => drainHost(address),
      { class: 'small', 'aria-label': `Drain host ${address}` }),
  };
}

/** @param {Note} note @returns {Item} */
function noteItem({ host, service, summary, at, detail, advice }) {
  return {
    key: `${host ?? service} ${summary}`,
    tone: 'warn',
    icon: host ? 'host' : 'warning',
    title: [link(host ? hostHref(host) : serviceHref(service ?? ''), summary), ' at ', moment(at)],
    text: `${host ? sentence(detail) : `${detail}.`} ${advice}`,
  };
}

/** Adds an item, or only a further line to the problem that it belongs to.
 * @param {Problem[]} problems @param {Problem} item @param {(problem: Problem) => unknown} belongs */
function merge(problems, item, belongs) {
  const problem = problems.find(belongs);
  if (!problem) return void problems.push(item);
  problem.text = [problem.text, h('span.example', null, item.title, '. ', item.text)];
  problem.aside ||= item.aside;
  problem.preserves ||= item.preserves;
  problem.flaps ||= item.flaps;
}

/** Links the alert from the problems that it is about. Returns whether it still needs an item of its own.
 * @param {Problem[]} problems @param {Alert} alert */
function attach(problems, alert) {
  const [name] = alert.names;
  const services = ALERTS_OF_SERVICES.includes(name) ? alert.services ?? [] : [];
  const about = problems.filter(({ down, preserves, flaps, forgotten, avoided, service }) =>
    (down && name === 'MusterServiceDown') || (flaps && name === 'MusterInstanceFlapping') ||
    (forgotten && name === 'MusterDrainForgotten') || (avoided && name === 'MusterInstanceAvoided') ||
    (preserves && name === 'MusterInstancesPreserved') || (service && services.includes(service)));
  for (const problem of about) {
    problem.text = [problem.text, ' ', alertLink(alert)];
    if (alert.severity === 'critical') problem.tone = 'bad';
  }
  return about.length < Math.max(1, services.length);
}

/** @param {number} hidden @param {string} what @param {string} target */
const more = (hidden, what, target) => hidden > 0 && h('p.more', null, link(target, `${number(hidden)} more ${what}`));

/** @param {{summary: Summary, outages: import('./outages.js').Outages, failing: InstancePage,
 *   scopes: Preservation[], cluster: Parameters<typeof clusterProblems>[0]}} facts
 * @returns {Promise<{problems: Item[], rest: Child}>} the worst first, and the way to those that are left out */
export async function loadProblems({ summary, outages, failing, scopes, cluster }) {
  const worst = [...outages.worst, ...outages.onReserve];
  const overdue = summary.overdue_hosts.slice(0, HOSTS);
  const [allScopes, allFlaps] = [perScope(scopes), flappingItems(cluster.flapping)];
  const [preserving, flaps] = [allScopes.slice(0, ROWS), allFlaps.slice(0, ROWS)];
  const flapping = cluster.flapping.filter((one) => flaps.some(({ service }) => service === one.service));
  const groups = groupsOf(failing.instances.filter((one) => !worst.some(({ name }) => name === one.service) &&
    !(one.status === 'DOWN' && flapping.some((other) => keyOf(other) === keyOf(one))) &&
    !overdue.some(({ address, instances }) => address === one.address && instances > 1) &&
    !(one.lease.state === 'preserved' && preserving.length > 0)));
  /** @type {Problem[]} */
  const problems = await Promise.all([
    ...worst.map((service) => outageItem(service, cluster.own)),
    ...groups.slice(0, ROWS).map((group) => groupItem(group, failing.next !== null, cluster.own)),
    ...outages.stopped.map(async (service) =>
      /** @type {Problem} */ ({ ...await outageItem(service, cluster.own), tone: 'warn', out: false, down: false })),
  ]);
  // A service whose only instance flaps is down half of the time. Its item then tells of the flapping too.
  for (const item of flaps) {
    merge(problems, { ...item, flaps: true }, ({ whole, service }) => whole && service === item.service);
  }
  problems.push(...avoidedItems(cluster.avoided).slice(0, ROWS).map((item) => ({ ...item, avoided: true })));
  problems.push(...forgottenHosts(cluster.drains).map((host) => ({ ...drainItem(host), forgotten: true })));
  for (const host of overdue) {
    // One silent instance says nothing about its host that its own item lacks.
    const explained = host.instances === 1 && failing.instances.some(({ address }) => address === host.address);
    if (!explained) problems.push(await overdueItem(host));
  }
  for (const scope of preserving) {
    merge(problems, { ...preservationItem(scope), preserves: true }, ({ service }) =>
      scope.preserved.length > 0 && scope.preserved.every((key) => key.service === service));
  }
  const alerts = cluster.alerts.filter((alert) => attach(problems, alert));
  problems.push(...clusterProblems({ ...cluster, alerts }));
  for (const note of cluster.notes) {
    // The item of a failover has already told how the own instances have failed.
    if (!note.host && outages.worst.some(({ name, failover }) => failover && name === note.service)) continue;
    merge(problems, noteItem(note), ({ service, host, icon }) => (note.host
      ? (icon === 'host' && host === note.host) || (service && service === note.only_service)
      : service === note.service));
  }
  const rank = (/** @type {Problem} */ { out, tone, flaps: isFlapping, forgotten }) =>
    (tone === 'bad' ? 3 : out ? 2 : Number(Boolean(isFlapping || forgotten)));
  problems.sort((a, b) => rank(b) - rank(a));
  await addCallers(problems);
  const services = (/** @type {string} */ health) => href(['services'], { health });
  const rest = [
    more(outages.total - outages.worst.length, 'with an outage', href(['services'])),
    more(serviceCounts(summary).on_reserve - outages.onReserve.length, 'on reserve', services('on_reserve')),
    more(outages.stoppedTotal - outages.stopped.length, 'stopped', services('ended')),
    (failing.next !== null || groups.length > ROWS) &&
      h('p.more', null, link(href(['instances']), 'More failing instances')),
    allFlaps.length > ROWS && h('p.more', null, 'Also flapping', allFlaps.slice(ROWS).map(({ service }, at) =>
      [at > 0 ? ', ' : ': ', link(serviceHref(service), serviceText(service))])),
    summary.overdue_hosts.length > HOSTS &&
      h('p.more', null, link(href(['hosts'], { health: 'failing' }), 'More hosts that may be dead')),
    more(allScopes.length - ROWS, 'in self-preservation', href(['instances'], { state: 'preserved' })),
  ];
  return { problems, rest };
}
