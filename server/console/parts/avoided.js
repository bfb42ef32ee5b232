// Instances that are UP, but that callers have ejected. The node decides which those are, and has the words.
/** @import {Avoided, ServiceState} from '../lib/documents.js' */
/** @import {Item} from './layout.js' */
import { keyOf } from '../actions/targets.js';
import { instanceText } from '../lib/names.js';
import { instanceHref } from '../lib/place.js';
import { count } from '../lib/text.js';
import { card, items, link } from './layout.js';
import { stateOfService } from './service_states.js';
import { LOOKS } from './states.js';

/** @param {Avoided} one @param {number} [others] of its service that are avoided too @returns {Item} */
const avoidedItem = (one, others = 0) => ({
  ...LOOKS.avoided,
  key: `avoided ${keyOf(one)}`,
  title: [link(instanceHref(one), instanceText(one)), others > 0 ? ` and ${others} more are` : ' is', ' avoided'],
  text: one.text,
});

/** One item for each service. @param {Avoided[]} avoided */
export const avoidedItems = (avoided) => [...Map.groupBy(avoided, ({ service }) => service)]
  .map(([service, [first, ...others]]) => ({ ...avoidedItem(first, others.length), service }));

/** @param {Avoided[]} avoided those of one service */
export const avoidedCard = (avoided) => avoided.length > 0 &&
  card('Avoided by callers', count(avoided.length, 'instance'), items(avoided.map((one) => avoidedItem(one))));

/** A service with an avoided instance is at best degraded, as in client/cli/show/releases.hpp.
 * @template {ServiceState} Row @param {Row} row @param {string} name @param {Avoided[]} avoided @returns {Row} */
export function withAvoided(row, name, avoided) {
  const seemsWell = ['ok', 'reduced'].includes(stateOfService(row));
  return seemsWell && avoided.some(({ service }) => service === name) ? { ...row, state: 'degraded' } : row;
}
