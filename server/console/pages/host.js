/** @import {EventPage, InstancePage, Overrides} from '../lib/documents.js' */
import { drainHost } from '../actions/drain.js';
import { endDrainsOfHost } from '../actions/end_drain.js';
import { loadHistoryCard } from '../history/card.js';
import { read } from '../lib/api.js';
import { hostHref, href } from '../lib/place.js';
import { may } from '../lib/session.js';
import { count } from '../lib/text.js';
import { timeline } from '../parts/events.js';
import { instanceList, loadList, orphanItem } from '../parts/instance_list.js';
import { button, callout, card, heading, items, link } from '../parts/layout.js';
import { shareText } from '../parts/states.js';

const ALIASES_MAX = 20;

/** @param {import('../lib/place.js').Place} place @returns {Promise<import('../parts/layout.js').Page>} */
export async function host(place) {
  const name = place.path[1];
  const filter = { host: name };
  /** @type {[Awaited<ReturnType<typeof loadList>>, EventPage, Overrides,
   *   Awaited<ReturnType<typeof loadHistoryCard>>]} */
  const [list, history, { overrides }, historyCard] = await Promise.all([
    loadList(filter, place),
    read('events', { ...filter, order: 'newest', limit: 10, absent: 'true' }),
    read('overrides', filter),
    loadHistoryCard(filter, place),
  ]);
  const { counts } = list;
  const aliases = new Set(list.page.instances.flatMap((one) => [one.address ?? '', one.host_name ?? '']));
  const others = [...aliases].filter((alias) => alias && alias !== name).slice(0, ALIASES_MAX);
  /** @type {InstancePage | null} */
  const wider = others.length > 0 ? await read('instances', { host: [name, ...others], limit: 0 }) : null;
  const beside = (wider?.total ?? 0) - counts.instances;
  const leftOut = beside > 0 ? `Left out: ${count(beside, 'instance')} with another name or address. ` : '';
  const absent = overrides.filter(({ address }) => address);
  const unplaced = overrides.length - absent.length;
  const unknown = unplaced > 0 ? `Left out: ${count(unplaced, 'drain')} whose host this node does not know.` : '';
  const view = () => [
    heading({
      above: 'Host',
      title: name,
      below: counts.instances > 0
        ? [shareText(list.states), others.length > 0 && ` Also known as ${others.join(', ')}.`]
        : 'No instance is registered on this host.',
      actions: may('operate') && [
        counts.drained + absent.length > 0 && button('End drains…', () => endDrainsOfHost(name, leftOut + unknown)),
        counts.instances > 0 &&
          button('Drain host…', () => drainHost(name, leftOut), { class: 'primary' }),
      ],
    }),
    beside > 0 && callout('warn', leftOut, 'They may be on this host too. See',
      others.map((alias) => [' ', link(hostHref(alias), alias)])),
    unplaced > 0 && callout('warn', unknown, 'They may be of this host.'),
    counts.instances > 0 && instanceList(list),
    absent.length > 0 &&
      card('Drains of instances that have left', null, items(absent.map(orphanItem))),
    historyCard(),
    card('Latest events', link(href(['events'], filter), 'All events'),
      timeline(history.events, { partial: history.partial })),
  ];
  return { title: name, view };
}
