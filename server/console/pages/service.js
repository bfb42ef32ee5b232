/** @import {EventPage, InstancePage, Preservations} from '../lib/documents.js' */
import { perScope, preservationItem } from '../actions/release.js';
import { retireButton } from '../actions/retire.js';
import { splitButton } from '../actions/split.js';
import { loadCallsCard } from '../calls/card.js';
import { loadHistoryCard } from '../history/card.js';
import { readAlertsOf } from '../lib/alerts.js';
import { read } from '../lib/api.js';
import { groupText, partsOf, serviceText } from '../lib/names.js';
import { hasReserveApart, ownScope } from '../lib/own_instances.js';
import { href, serviceHref } from '../lib/place.js';
import { avoidedCard, withAvoided } from '../parts/avoided.js';
import { timeline } from '../parts/events.js';
import { flappingCard } from '../parts/flapping.js';
import { instanceList, loadList } from '../parts/instance_list.js';
import { callout, card, chips, heading, items, link } from '../parts/layout.js';
import {
  lacksCover, lookOfService, outageSentences, serviceBadges, serviceSentence,
} from '../parts/service_states.js';
import { splitCard } from '../parts/splits.js';
import { countStates, gauge } from '../parts/states.js';

/** The service's row, and the list of its own instances, or of its reserves if it has none or the URL asks for those.
 * @param {string} asked @param {import('../lib/place.js').Place} place */
async function loadInstances(asked, place) {
  /** @type {InstancePage} */
  const { services, suggestion } = await read('instances', { service: asked, limit: 0 });
  const [name, state] = Object.entries(services)[0] ?? [asked, null];
  const scope = ownScope(asked, state);
  const own = state?.own?.instances ?? 0;
  const showsReserves = hasReserveApart(state) && (own === 0 || place.query.show === 'reserves');
  const list = await loadList(showsReserves ? { ...scope, reserve: true } : scope, place);
  const states = showsReserves
    ? await countStates((await read('instances', { ...scope, limit: 0 })).counts, scope)
    : list.states;
  const tabs = own > 0 && chips('show', showsReserves ? 'reserves' : '', [
    { value: '', word: 'Own', count: own }, { value: 'reserves', word: 'Reserves', count: state.instances - own },
  ], 'Own instances or reserves', { state: null });
  return { name, state, suggestion, list, states, tabs };
}

/** @param {import('../lib/place.js').Place} place @returns {Promise<import('../parts/layout.js').Page>} */
export async function service(place) {
  const asked = place.path[1];
  const loadingCalls = loadCallsCard(asked, place); // it never rejects
  /** @type {[Awaited<ReturnType<typeof loadInstances>>, EventPage, Preservations,
   *   Awaited<ReturnType<typeof loadHistoryCard>>]} */
  const [instances, { events, partial }, { scopes }, historyCard] = await Promise.all([
    loadInstances(asked, place),
    read('events', { service: asked, order: 'newest', limit: 8, absent: 'true' }), read('self-preservation'),
    loadHistoryCard({ service: asked }, place),
  ]);
  const { name, state, suggestion, list, states, tabs } = instances;
  const { flapping, avoided, split } = await readAlertsOf(name);
  const preserving = perScope(scopes.filter((scope) => scope.preserved.some((key) => key.service === name)));
  const callsCard = await loadingCalls;
  const view = () => [
    heading({
      above: [link(href(['services']), 'Services'), groupText(name) && ` / ${groupText(name)}`],
      title: partsOf(name).name,
      beside: state && serviceBadges(withAvoided(state, name, avoided)),
      below: state ? [serviceSentence(state, states), gauge(states)] : [
        'No instance of this service is registered. ',
        suggestion && ['Did you mean ', link(serviceHref(suggestion), serviceText(suggestion)), '?']],
      actions: [(state?.gone_since || (state?.outage && state.own?.instances === 0)) && retireButton('service', name),
        (state?.instances > 0 || split) && splitButton(name)],
    }),
    state && outageSentences(state) && callout(lookOfService(state).tone, outageSentences(state)),
    state && lacksCover(state) && callout('warn', 'It has no cover: ',
      link(href(['services', name], { show: 'reserves' }), 'no reserve'), ' of it could take calls.'),
    avoidedCard(avoided),
    split && splitCard(split),
    state?.instances > 0 && instanceList(list, tabs),
    flappingCard(flapping),
    preserving.length > 0 && card('Self-preservation', null, items(preserving.map(preservationItem))),
    (state || events.length > 0 || partial) && historyCard(),
    callsCard(name),
    card('Latest events', link(href(['events'], { service: name }), 'All events'), timeline(events, { partial })),
  ];
  return { title: serviceText(name), view };
}
