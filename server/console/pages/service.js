/** @import {EventPage, Preservations, Watchers} from '../lib/documents.js' */
import { perScope, preservationItem } from '../actions/release.js';
import { retireButton } from '../actions/retire.js';
import { loadCallsCard } from '../calls/card.js';
import { missingNodesCallout } from '../calls/words.js';
import { loadHistoryCard } from '../history/card.js';
import { messageOf, read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { groupText, partsOf, serviceText } from '../lib/names.js';
import { hostHref, href, serviceHref } from '../lib/place.js';
import { count, number } from '../lib/text.js';
import { timeline } from '../parts/events.js';
import { loadFlappingCard } from '../parts/flapping.js';
import { instanceList, loadList } from '../parts/instance_list.js';
import { badge, card, heading, items, link, note } from '../parts/layout.js';
import { gauge, LOOKS, lookOfService, serviceSentence, worksButFlaps } from '../parts/states.js';

/** @type {Record<string, string>} */
const WORDS = {
  stream: 'Stream', long_poll: 'Long poll', poll: 'Poll',
  service: '', vip: ' of a VIP address', all: ' of all services',
};

/** @param {Watchers | string} result the document, or why there is none */
function watchersCard(result) {
  if (typeof result === 'string') return card('Watchers', null, note(result));
  const { total, truncated, watchers, missing_nodes: missing } = result;
  return card('Watchers', number(total),
    missingNodesCallout(missing),
    items(watchers.map((one) => ({
      key: JSON.stringify([one.identity, one.address, one.client, one.kind, one.via, one.node_address]),
      tone: 'quiet',
      icon: 'host',
      title: [one.identity && `${one.identity} at `, link(hostHref(one.address), one.address)],
      text: [`${WORDS[one.kind] ?? one.kind}${WORDS[one.via] ?? ''} at node ${one.node_address}`,
        one.client && `, ${one.client}`],
      aside: one.count > 1 && `${number(one.count)} times`,
    }))),
    note(total === 0 && 'Nobody watches it through /v1. ',
      truncated && `Only some of ${count(total, 'watcher')} are shown. `,
      'Eureka clients fetch the whole registry, so they are not listed; nor are DNS clients.'));
}

/** @param {import('../lib/place.js').Place} place @returns {Promise<import('../parts/layout.js').Page>} */
export async function service(place) {
  const asked = place.path[1];
  const loadingCalls = loadCallsCard(asked, place); // it never rejects
  /** @type {[Awaited<ReturnType<typeof loadList>>, Watchers | string, EventPage, Preservations,
   *   Awaited<ReturnType<typeof loadHistoryCard>>]} */
  const [list, watchers, { events, partial }, { scopes }, historyCard] = await Promise.all([
    loadList({ service: asked }, place), read('watchers', { service: asked, limit: 50 }).catch(messageOf),
    read('events', { service: asked, order: 'newest', limit: 8, absent: 'true' }), read('self-preservation'),
    loadHistoryCard({ service: asked }, place),
  ]);
  const [name, state] = Object.entries(list.page.services)[0] ?? [asked, null];
  const { suggestion } = list.page;
  const flappingCard = state?.flapping ? await loadFlappingCard(name) : null;
  const preserving = perScope(scopes.filter((scope) => scope.preserved.some((key) => key.service === name)));
  const callsCard = await loadingCalls;
  const view = () => [
    heading({
      above: [link(href(['services']), 'Services'), groupText(name) && ` / ${groupText(name)}`],
      title: partsOf(name).name,
      beside: state && [badge(lookOfService(state, list.states)), worksButFlaps(state) && [' ', badge(LOOKS.flapping)]],
      below: state ? [serviceSentence(state, list.states), gauge(list.states)] : [
        'No instance of this service is registered. ',
        suggestion && ['Did you mean ', link(serviceHref(suggestion), serviceText(suggestion)), '?']],
      actions: state?.gone_since && retireButton('service', name),
    }),
    flappingCard?.(),
    preserving.length > 0 && card('Self-preservation', null, items(preserving.map(preservationItem))),
    (state || events.length > 0 || partial) && historyCard(),
    callsCard(name),
    list.counts.instances > 0 && instanceList(list),
    h('div.columns', null,
      card('Latest events', link(href(['events'], { service: name }), 'All events'), timeline(events, { partial })),
      watchersCard(watchers)),
  ];
  return { title: serviceText(name), view };
}
