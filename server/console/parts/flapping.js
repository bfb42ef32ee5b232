// Instances that fail again and again. The node decides which do.
/** @import {Flapping} from '../lib/documents.js' */
/** @import {Item} from './layout.js' */
import { keyOf } from '../actions/targets.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { instanceHref } from '../lib/place.js';
import { ago, at, count, moment } from '../lib/text.js';
import { card, items, link } from './layout.js';
import { LOOKS } from './states.js';

/** "It has crashed 13 times since 02:14:07, last 40s ago. That began with the change 3.1.0 → 3.2.0."
 * @param {Flapping} one */
function flappingSentence(one) {
  const { version, previous_version: previous, current_version: current } = one;
  return [`It has ${one.crashes === one.failures ? 'crashed' : 'failed'} ${count(one.failures, 'time')} since `,
    at(one.since), ', last ', ago(one.last_failure), '.',
    version && (previous ? [' That began with the change ', h('b', null, `${previous} → ${version}`), '.']
      : [' That is version ', h('b', null, version), '.']),
    current && ` It runs ${current} now.`];
}

/** @param {Flapping} one @param {number} [others] of its service that flap too @returns {Item} */
function flappingItem(one, others = 0) {
  return {
    ...LOOKS.flapping,
    key: `flapping ${keyOf(one)}`,
    title: [link(instanceHref(one), instanceText(one)), others > 0 ? ` and ${others} more are` : ' is', ' flapping'],
    text: flappingSentence(one),
  };
}

/** One item for each service, about its worst instance. @param {Flapping[]} flapping the worst first */
export const flappingItems = (flapping) => [...new Set(flapping.map(({ service }) => service))].map((service) => {
  const [worst, ...others] = flapping.filter((one) => one.service === service);
  return { ...flappingItem(worst, others.length), service };
});

/** The card for a service's or an instance's page, unless nothing flaps there. @param {Flapping[]} here */
export function flappingCard(here) {
  return here.length > 0 && card('Flapping', count(here.length, 'instance'),
    items(here.map((one) => {
      const item = flappingItem(one);
      return { ...item, text: [item.text, ' Without a further failure, this ends at ', moment(one.until), '.'] };
    })));
}
