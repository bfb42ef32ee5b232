/** @import {Service} from '../lib/documents.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { groupText, partsOf } from '../lib/names.js';
import { serviceHref } from '../lib/place.js';
import { ago, number } from '../lib/text.js';
import { labels } from './labels.js';
import { link, table } from './layout.js';
import { lookOfService, ownStates, reserveText, serviceBadges } from './service_states.js';
import { gauge, sizeOf, troubleText } from './states.js';

/** @param {Service} service @param {boolean} brief */
function row(service, brief) {
  const { failover, versions = [], tags = [], more_labels: more } = service;
  const { name, namespace } = partsOf(service.name);
  const [look, states] = [lookOfService(service), ownStates(service)];
  const reserves = service.instances - sizeOf(states);
  const trouble = service.gone_since ? ['emptied ', ago(service.gone_since)]
    : [troubleText(states), service.flapping && `${number(service.flapping)} flapping`,
      failover ? `served by ${failover.served_by}` : reserves > 0 && reserveText(service)]
      .filter(Boolean).join(', ');
  return h(`tr.${look.tone}`, { key: service.name },
    h('td.state', null, serviceBadges(service).map((one) => h('div', null, one))),
    h('td.subject', null,
      h('p.lead', null, link(serviceHref(service.name), name), ' ', labels(versions, tags, brief ? 2 : 8, more)),
      namespace && h('p.why', null, groupText(service.name))),
    h('td.share', null, h('b', null, number(states.up)), ` of ${number(sizeOf(states))}`),
    !brief && h('td.pictured', null, gauge(states)),
    !brief && h('td.why', null, trouble));
}

/** Reads a page of the services in these states, the worst first.
 * @param {string[]} states @param {import('../lib/place.js').Query} query
 * @returns {Promise<import('../lib/documents.js').ServicePage>} */
export const readServices = (states, query) => read('services', { ...query, state: states.join(',') });

/** @param {Service[]} services with their details */
export function serviceTable(services, brief = false) {
  const heads = ['State', 'Service', 'Up', ...['Picture', 'Trouble'].map((text) => h('span.unseen', null, text))];
  const rows = services.map((one) => row(one, brief));
  return brief ? table('services.brief', heads.slice(0, 3), rows) : table('services', heads, rows);
}
