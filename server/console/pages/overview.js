// What needs attention comes first, and the worst of it is the headline.
/** @import {EventPage, InstancePage, Preservations} from '../lib/documents.js' */
/** @import {ServicePage, States, Summary} from '../lib/documents.js' */
/** @import {Look, Page} from '../parts/layout.js' */
import { loadHistory } from '../history/load.js';
import { rangeChips, story } from '../history/story.js';
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { href } from '../lib/place.js';
import { count, number } from '../lib/text.js';
import { withAvoided } from '../parts/avoided.js';
import { clusterProblems, loadCluster } from '../parts/cluster.js';
import { drainsCard, drainsOn } from '../parts/drains.js';
import { drawing, reachText } from '../parts/drawing.js';
import { timeline } from '../parts/events.js';
import { icon } from '../parts/icons.js';
import { card, items, link } from '../parts/layout.js';
import { loadOutages } from '../parts/outages.js';
import { loadProblems } from '../parts/problems.js';
import { readServices, serviceTable } from '../parts/service_list.js';
import { lacksCover, lookOfService, outagePhrase, SERVICE_STATES, serviceCounts } from '../parts/service_states.js';
import { hasFailed, splitsCard } from '../parts/splits.js';
import { countStates, LOOKS, STATES } from '../parts/states.js';
import { welcome } from '../parts/welcome.js';

/** @typedef {import('../parts/outages.js').Outages} Outages */
/** @typedef {Awaited<ReturnType<typeof loadCluster>>} Cluster */

const ROWS = 6; // of each kind; a link leads to the rest
const REDUCED_ROWS = 3;
const RARE_STATES = ['not_responding', 'unknown', 'out_of_service', 'idle_reserve']; // no counter shows 0 for them
const NAMED_OUTAGES = 3; // in the headline
const NAME_LENGTH_MAX = 60; // in the headline

/** @param {number} n @param {string} one @param {string} verb @param {string} plural */
const some = (n, one, verb, plural) => `${count(n, one)} ${n === 1 ? verb : plural}`;

/** @param {string[]} services */
function subjectOf(services) {
  const only = services.length === 1 && serviceText(services[0]);
  return only && only.length <= NAME_LENGTH_MAX ? only : count(services.length, 'service');
}

/** @param {Outages} outages @returns {Look[]} */
function outageVerdicts({ worst, total }) {
  const named = worst.slice(0, total > NAMED_OUTAGES ? NAMED_OUTAGES - 1 : NAMED_OUTAGES).map((service) =>
    ({ ...lookOfService(service), word: `${subjectOf([service.name])} ${outagePhrase(service)}` }));
  const others = total - named.length;
  const noun = named.length > 0 ? 'more service' : 'service';
  return others > 0 ? [...named, { ...LOOKS.down, word: `${some(others, noun, 'is', 'are')} out` }] : named;
}

/** @param {Summary} summary @param {Outages} outages @returns {Look | false} */
function reserveVerdict(summary, { onReserve }) {
  const total = serviceCounts(summary).on_reserve;
  const subject = total === 1 ? `${subjectOf(onReserve.map(({ name }) => name))} is` : `${count(total, 'service')} are`;
  return onReserve.length > 0 && { ...LOOKS.on_reserve, word: `${subject} on reserve` };
}

/** @param {Outages} outages @returns {Look | false} */
function stopVerdict({ stopped, stoppedTotal: total }) {
  const subject = total === 1 ? `${subjectOf(stopped.map(({ name }) => name))} is` : `${count(total, 'service')} are`;
  return stopped.length > 0 && { ...LOOKS.ended, tone: 'warn', word: `${subject} stopped` };
}

/** No alert tells of an idle reserve that has failed. @param {InstancePage} failing reserves @returns {Look | false} */
function coverVerdict({ total, services, next }) {
  const bare = Object.keys(services).filter((name) => lacksCover(services[name]));
  const word = bare.length > 0 && !next
    ? `${subjectOf(bare)} ${bare.length === 1 ? 'has' : 'have'} no working reserve`
    : `${some(total, 'reserve', 'is', 'are')} failing`;
  return total > 0 && { ...LOOKS.on_reserve, word };
}

/** The outages tell what the alerts about their services say.
 * @param {import('../lib/documents.js').Alert} alert @param {Outages} outages */
function isTold({ names, services = [] }, { worst }) {
  if (names.includes('MusterServiceDown')) return true;
  if (names.includes('MusterServiceFailedOver') && worst.length > 0) return true;
  return services.length > 0 && services.every((service) => worst.some(({ name }) => name === service));
}

/** @param {Cluster} cluster @returns {Look | false} */
function flappingVerdict({ flapping }) {
  const services = [...new Set(flapping.map(({ service }) => service))];
  const word = `${subjectOf(services)} ${services.length === 1 ? 'is' : 'are'} flapping`;
  return services.length > 0 && { ...LOOKS.flapping, word };
}

/** @param {Cluster} cluster @returns {Look | false} */
function splitVerdict({ splits }) {
  const services = splits.filter(hasFailed).map(({ service }) => service);
  const [noun, verb] = services.length === 1 ? ['A version', 'has'] : ['Versions', 'have'];
  return services.length > 0 && { ...LOOKS.degraded, word: `${noun} of ${subjectOf(services)} ${verb} failed` };
}

/** @param {Cluster} cluster @returns {Look | false} */
function avoidedVerdict({ avoided }) {
  const services = [...new Set(avoided.map(({ service }) => service))];
  const word = `Callers avoid ${avoided.length === 1 ? 'an instance' : 'instances'} of ${subjectOf(services)}`;
  return services.length > 0 && { ...LOOKS.avoided, word };
}

/** @param {Cluster} cluster @returns {Look | false} */
function drainVerdict({ drains }) {
  const [first, ...others] = drains.filter(({ forgotten }) => forgotten);
  const subject = first && others.length === 0 && drainsOn(first) > 1
    ? `Host ${first.address} is still drained`
    : 'Drains may have been forgotten';
  return Boolean(first) && { ...LOOKS.degraded, icon: 'paused', word: subject };
}

/** @param {Summary} summary @param {Outages} outages @param {Cluster} cluster @param {number} failing
 * @param {InstancePage} reserves those that fail @param {boolean} preserving @returns {Look[]} the worst first */
function verdicts(summary, outages, cluster, failing, reserves, preserving) {
  const { members, notes, alerts } = cluster;
  const cut = members.filter(({ state }) => state === 'unreachable').length;
  const isOutOnReserve = outages.onReserve.some(({ outage }) => outage);
  const found = [
    ...outageVerdicts(outages),
    ...alerts.filter((alert) => alert.severity === 'critical' && !isTold(alert, outages))
      .slice(0, 1).map((alert) => ({ ...LOOKS.down, word: alert.summary })),
    isOutOnReserve && reserveVerdict(summary, outages),
    flappingVerdict(cluster),
    splitVerdict(cluster),
    avoidedVerdict(cluster),
    cut > 0 &&
      { ...LOOKS.degraded, word: `${cut} of ${members.length} nodes ${cut === 1 ? 'is' : 'are'} unreachable` },
    failing > 0 && { ...LOOKS.degraded, word: `${some(failing, 'instance', 'is', 'are')} failing` },
    !isOutOnReserve && reserveVerdict(summary, outages),
    drainVerdict(cluster),
    coverVerdict(reserves),
    stopVerdict(outages),
  ].filter((one) => one !== false);
  if (found.length > 0) return found;
  /** @type {Look} */
  const calm = summary.instances > 0
    ? { ...LOOKS.ok, word: 'Every service is up' }
    : { tone: 'quiet', icon: 'added', word: 'Nothing is registered yet' };
  const troubled = preserving || clusterProblems(cluster).length > 0;
  if (troubled) return [{ ...LOOKS.degraded, word: 'The registry needs attention' }, calm];
  return notes.length > 0 ? [{ ...LOOKS.degraded, word: 'Some instances are missing' }, calm] : [calm];
}

/** @param {Summary} summary @param {States} states @param {Look[]} looks */
function headline(summary, states, [first, ...rest]) {
  const services = summary.services + summary.health.gone + summary.health.ended;
  const share = `${count(services, 'service')} with ${count(summary.instances, 'instance')}.`;
  const tiles = Object.entries(STATES).filter(([state]) => states[state] > 0 || !RARE_STATES.includes(state));
  return h(`div.verdict.${first.tone}`, { key: 'verdict' },
    h('div.words', null,
      h('span.mark', null, icon(first.icon)),
      h('div', null,
        h('h1', { tabindex: -1 }, first.word),
        h('p.below', null, rest.map((look) => [h(`span.also.${look.tone}`, null, icon(look.icon), look.word), ' ']),
          h('span.also', null, summary.instances > 0 ? share : 'Instances appear here as soon as they register.')))),
    summary.instances > 0 && h('nav.tiles', { 'aria-label': 'Instances by state' },
      tiles.map(([state, look]) => {
        const n = states[state];
        return h(`a.${n > 0 ? look.tone : 'quiet'}`, { key: state, href: href(['instances'], { state }) },
          h('b', null, number(n)), h('span', null, icon(look.icon), look.word));
      })));
}

/** A drained host reduces many services at once, which would fill the card. @param {Summary} summary
 * @returns {Promise<{services: ServicePage, reduced: number}>} `reduced` counts those that are left out */
async function loadServices(summary) {
  const all = serviceCounts(summary).reduced;
  const reduced = all > REDUCED_ROWS ? all : 0;
  const states = SERVICE_STATES.filter((state) => state !== 'reduced' || reduced === 0);
  return { services: await readServices(states, { limit: 8, details: true }), reduced };
}

/** @param {import('../lib/place.js').Place} place @returns {Promise<Page>} */
export async function overview({ query }) {
  /** @type {[Summary, InstancePage, Cluster, Preservations, EventPage, import('../history/load.js').History]} */
  const [summary, failing, cluster, { scopes }, { events }, history] = await Promise.all([
    read('summary'), read('instances', { health: 'failing', reserve: false, limit: 100 }), loadCluster(),
    read('self-preservation'), read('events', { order: 'newest', limit: ROWS, absent: 'true' }),
    loadHistory({}, query.range),
  ]);
  const [outages, states, { services, reduced }, reserves] = await Promise.all([
    loadOutages(summary, cluster.alerts), countStates(summary, {}), loadServices(summary),
    read('instances', { health: 'failing', reserve: true, limit: 20 }),
  ]);
  const { problems, rest } = await loadProblems({ summary, outages, failing, scopes, cluster });
  const { members } = cluster;
  const rows = services.services.map((row) => withAvoided(row, row.name, cluster.avoided));
  const looks = verdicts(summary, outages, cluster, failing.total, reserves, scopes.length > 0);
  const allFailing = failing.total > 0 && link(href(['instances']), count(failing.total, 'failing instance'));
  const view = () => [
    headline(summary, states, looks),
    h('div.columns.even', null,
      h('div.stack', null,
        problems.length > 0 && card('Needs attention', allFailing, items(problems), rest),
        summary.instances === 0 && welcome(),
        services.total + reduced > 0 &&
          card('Services', link(href(['services']), 'All services'),
            services.total > 0 && serviceTable(rows, true),
            reduced > 0 && h('p.more', null,
              link(href(['services'], { health: 'reduced' }), `${number(reduced)} services are reduced`)))),
      h('div.stack', null,
        drainsCard(cluster),
        splitsCard(cluster.splits),
        (services.total + reduced > 0 || events.length > 0) && card('History', rangeChips(history), story(history)),
        card('Nodes', link(href(['nodes']), reachText(members)), h('div.canvas', null, drawing(members))),
        card('Latest events', link(href(['events']), 'All events'),
          timeline(events, { brief: true, partial: history.partial && events.length < ROWS })))),
  ];
  return { title: looks[0].word, view };
}
