// The services that are out or on their reserve, for the overview.
/** @import {Alert, InstancePage, OwnNode, RegistryEvent, Service, Summary} from '../lib/documents.js' */
/** @import {Problem} from './problems.js' */
import { retireButton } from '../actions/retire.js';
import { readCallers } from '../calls/problems.js';
import { instancePath, orNull, read } from '../lib/api.js';
import { serviceText } from '../lib/names.js';
import { ownScope } from '../lib/own_instances.js';
import { instanceHref, serviceHref } from '../lib/place.js';
import { departureSentence } from './events.js';
import { link } from './layout.js';
import {
  lookOfService, OUTAGE_STATES, outagePhrase, outageSentences, serviceCounts, serviceSentence, stateOfService,
} from './service_states.js';
import { causesOf, countStates, doesNotRespond, patienceSentence, whySentences } from './states.js';

const ROWS = 6; // of each kind; a link leads to the rest
const STOPPED_ROWS = 3;
const RECOUNT_MS = 5000; // a count of callers asks every node

/** @type {Map<string, {callers: number, at: number}>} */
const counted = new Map();

/** All guesses for one address count as one caller. @param {string} service */
async function countCallers(service) {
  for (const [name, { at }] of counted) if (Date.now() - at > RECOUNT_MS) counted.delete(name);
  const known = counted.get(service);
  if (known) return known.callers;
  const calls = await readCallers(service);
  const names = new Set(calls?.called_by.map((end) => (end.service && !end.guess ? end.service : `/${end.address}`)));
  counted.set(service, { callers: names.size, at: Date.now() });
  return names.size;
}

/** @param {Service} service */
const beginOf = ({ outage, gone_since: gone }) => Date.parse(outage?.since ?? gone ?? '') || 0;

/** @typedef {{worst: Service[], total: number, onReserve: Service[], stopped: Service[], stoppedTotal: number}} Outages
 *   `worst` has the first of `total`. A service that is stopped pages nobody, and is not out. */

/** The outage with the most callers comes first. Among equals, that is one without a reserve, and then the latest.
 * @param {Summary} summary @param {Alert[]} alerts @returns {Promise<Outages>} */
export async function loadOutages(summary, alerts) {
  const counts = serviceCounts(summary);
  /** @param {number} expected @param {import('../lib/place.js').Query} query @returns {Promise<Service[]>} */
  const rows = async (expected, query) => (expected > 0 ? (await read('services', query)).services : []);
  const [ended, onReserve] = await Promise.all([
    rows(counts.ended, { health: 'ended', limit: 1000 }),
    rows(counts.on_reserve, { state: 'on_reserve', limit: ROWS }),
  ]);
  const unneeded = new Set(alerts.find(({ names }) => names.includes('MusterServiceStopped'))?.services);
  const latest = ended.toSorted((a, b) => beginOf(b) - beginOf(a));
  const out = [...summary.troubled.filter((one) => OUTAGE_STATES.includes(stateOfService(one))),
    ...latest.filter(({ name }) => !unneeded.has(name)).slice(0, ROWS)];
  const ranked = await Promise.all(out.map(async (service) => ({
    service, callers: out.length > 1 ? await countCallers(service.name) : 0, served: Number('failover' in service),
  })));
  ranked.sort((a, b) => b.callers - a.callers || a.served - b.served || beginOf(b.service) - beginOf(a.service));
  const total = OUTAGE_STATES.reduce((sum, state) => sum + (counts[state] ?? 0), 0) - unneeded.size;
  return { worst: ranked.slice(0, ROWS).map(({ service }) => service), total, onReserve,
    stopped: latest.filter(({ name }) => unneeded.has(name)).slice(0, STOPPED_ROWS), stoppedTotal: unneeded.size };
}

/** How the last own instance has left. @param {string} service @param {boolean} named whether to name it */
async function lastDeparture(service, named) {
  /** @type {{events: RegistryEvent[]}} */
  const page = await read('events', { service, order: 'newest', limit: 20 });
  const events = page.events.filter(({ reserve }) => !reserve);
  const last = events.find((event) => event.old_status && !event.new_status);
  const why = [last?.cause === 'cancelled' && last.by && ` It was deregistered by ${last.by}.`,
    departureSentence(events)].filter(Boolean);
  const id = named && why.length > 0 && last?.id;
  return [id && [link(instanceHref({ service, id }), id), ':'], why];
}

/** @param {Service} service @param {OwnNode} node @returns {Promise<Problem>} */
export async function outageItem(service, node) {
  const { name, failover, outage, own } = service;
  const named = link(serviceHref(name), serviceText(name));
  /** @type {Problem} */
  const head = { ...lookOfService(service), key: name, service: name, title: [named, ` ${outagePhrase(service)}`],
    whole: true, out: Boolean(outage) || OUTAGE_STATES.includes(stateOfService(service)),
    served: Boolean(failover), down: !service.state };
  const lasts = outageSentences(service);
  if (service.instances === 0) {
    return { ...head, title: [named, ' has no instances left'], aside: retireButton('service', name),
      text: [serviceSentence(service, {}), await lastDeparture(name, false)] };
  }
  if (own?.instances === 0 && outage) {
    return { ...head, aside: retireButton('service', name), text: [lasts, await lastDeparture(name, true)] };
  }
  const scope = ownScope(name, service);
  /** @type {InstancePage} */
  const { counts, instances: [example] } = await read('instances', { ...scope, order: 'health', limit: 1 });
  const explains = example && causesOf(example).length > 0;
  const whole = explains && doesNotRespond(example) && await read(instancePath(example)).catch(orNull(404, 410));
  const several = counts.instances > 1;
  return {
    ...head,
    host: example?.address,
    text: [lasts, (several || !explains) && [serviceSentence(service, await countStates(counts, scope)), ' '],
      explains && [several && 'For example ', link(instanceHref(example), example.id), ': ',
        whySentences(example, service), whole && patienceSentence({ ...example, ...whole }, node)]],
  };
}
