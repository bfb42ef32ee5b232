/** @import {Service} from '../lib/documents.js' */
import { h } from '../lib/dom.js';
import { groupText, partsOf } from '../lib/names.js';
import { serviceHref } from '../lib/place.js';
import { ago, number } from '../lib/text.js';
import { labels } from './labels.js';
import { badge, link, table } from './layout.js';
import { gauge, LOOKS, lookOfService, troubleText, worksButFlaps } from './states.js';

/** @param {Service} service @param {boolean} brief */
function row(service, brief) {
  const { states = {}, versions = [], tags = [], more_labels: more } = service;
  const { name, namespace } = partsOf(service.name);
  const look = lookOfService(service, states);
  const trouble = service.gone_since ? ['emptied ', ago(service.gone_since)]
    : [troubleText(states), service.flapping && `${number(service.flapping)} flapping`].filter(Boolean).join(', ');
  return h(`tr.${look.tone}`, { key: service.name },
    h('td.state', null, badge(look), worksButFlaps(service) && h('div', null, badge(LOOKS.flapping))),
    h('td.subject', null,
      h('p.lead', null, link(serviceHref(service.name), name), ' ', labels(versions, tags, brief ? 2 : 8, more)),
      namespace && h('p.why', null, groupText(service.name))),
    h('td.share', null, h('b', null, number(states.up)), ` of ${number(service.instances)}`),
    !brief && h('td.pictured', null, gauge(states)),
    !brief && h('td.why', null, trouble));
}

/** @param {Service[]} services with their details */
export function serviceTable(services, brief = false) {
  const heads = ['State', 'Service', 'Up', ...['Picture', 'Trouble'].map((text) => h('span.unseen', null, text))];
  const rows = services.map((one) => row(one, brief));
  return brief ? table('services.brief', heads.slice(0, 3), rows) : table('services', heads, rows);
}
