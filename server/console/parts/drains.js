// The drains on the overview. Those of one host are one item, with one button.
/** @import {Alerts, DrainedHost} from '../lib/documents.js' */
/** @import {Item} from './layout.js' */
import { drainButtons } from '../actions/drain_buttons.js';
import { endDrainsOfHost } from '../actions/end_drain.js';
import { keyOf } from '../actions/targets.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { hostHref, href, instanceHref } from '../lib/place.js';
import { may } from '../lib/session.js';
import { ago, count, moment, number } from '../lib/text.js';
import { orphanItem } from './instance_list.js';
import { button, card, items, link } from './layout.js';
import { overrideSentence, quoted } from './states.js';

const HOST_ROWS = 4;

/** @param {DrainedHost} host */
export const drainsOn = ({ instances, absent }) => instances + absent;

/** "17 instances, drained by alice 11m ago, no end: “kernel update”." @param {DrainedHost} host */
function hostSentence(host) {
  const { absent, by, endless, reasons, until, new_instances: later } = host;
  const all = drainsOn(host);
  return [count(all, 'instance'), absent > 0 && `, ${absent < all ? `${number(absent)} ` : ''}not registered now`,
    ', drained ', by.length > 0 && ['by ', h('b', null, by.join(', ')), ' '], ago(host.since), ', ',
    until ? ['ends at ', moment(until)] : h('b', null, endless < all ? `no end for ${number(endless)}` : 'no end'),
    reasons.map((reason, index) => [index > 0 ? ', ' : ': ', quoted(reason)]), '.',
    later && later.total > 0 && ` New since then: ${later.drained.map(instanceText).join(', ')}${
      later.total > later.drained.length ? ', …' : '.'}`];
}

/** @param {DrainedHost} host @returns {Item} */
export function drainItem(host) {
  const { address, host_name: name, example, forgotten } = host;
  if (host.instances === 0 && host.absent === 1 && !host.new_instances) return orphanItem(example);
  /** @type {Pick<Item, 'tone' | 'icon'>} */
  const look = { tone: forgotten ? 'warn' : 'paused', icon: 'paused' };
  const state = forgotten ? ' is still drained' : ' is drained';
  if (!address || (drainsOn(host) === 1 && !host.new_instances)) {
    return { ...look, key: `drain ${keyOf(example)}`, text: overrideSentence(example, host.since),
      title: [link(instanceHref(example), instanceText(example)), state],
      aside: drainButtons({ ...example, override: example }, { class: 'small' }) };
  }
  return { ...look, key: `drain ${address}`, text: hostSentence(host),
    title: ['Host ', link(hostHref(address), address), name && ` (${name})`, state],
    aside: may('operate') && button('End drains…', () => endDrainsOfHost(address),
      { class: 'small', 'aria-label': `End drains of host ${address}` }) };
}

/** The first of those that seem forgotten, which need attention. @param {DrainedHost[]} drains */
export const forgottenHosts = (drains) => drains.filter(({ forgotten }) => forgotten).slice(0, HOST_ROWS);

/** All others. @param {Alerts} alerts */
export function drainsCard({ drains, drains_total: total }) {
  const skipped = forgottenHosts(drains).length; // they come first
  const shown = drains.slice(skipped, skipped + HOST_ROWS);
  const more = total - skipped - shown.length;
  const all = link(href(['instances'], { state: 'drains' }), more > 0 ? `${number(more)} more` : 'All drains');
  return shown.length > 0 && card('Drains', all, items(shown.map(drainItem)));
}
