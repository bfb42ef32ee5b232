// What services lose when instances are taken out of service, and the warnings about that.
/** @import {Instance, InstancePage} from '../lib/documents.js' */
/** @import {Found} from './targets.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { isReserve, losesLastUp } from '../lib/own_instances.js';
import { hurdle } from './question.js';
import { portions } from './targets.js';

/** @typedef {{emptied: string[], callersFind: string, leftLate: string[]}} Losses The `emptied` services lose their
 *   last own instance that is UP, or their last at all. Those `leftLate` keep only instances that may be dead. */

/** @type {Losses} */
export const NO_LOSSES = { emptied: [], callersFind: '', leftLate: [] };

/** @param {Instance} instance */
const works = (instance) => instance.status === 'UP' && instance.lease.state === 'ok' && !isReserve(instance);

/** The services whose own instances that work are all among the lost.
 * @param {string[]} names @param {Map<string, Instance[]>} lost */
async function loseAllThatWork(names, lost) {
  const found = [];
  for (const service of portions(names)) {
    /** @type {InstancePage} */
    const { services } = await read('instances', { service, status: 'UP', lease: 'ok', reserve: false, limit: 0 });
    for (const [name, { matched = 0 }] of Object.entries(services)) {
      if (matched > 0 && matched <= (lost.get(name) ?? []).filter(works).length) found.push(name);
    }
  }
  return found;
}

/** @param {Pick<Found, 'instances' | 'services'>} found @returns {Promise<Losses>} */
export async function lossesOf({ instances, services }) {
  /** @type {Map<string, Instance[]>} */
  const lost = new Map();
  for (const one of instances) if (!lost.get(one.service)?.push(one)) lost.set(one.service, [one]);
  const [emptied, doubted] = /** @type {string[][]} */ ([[], []]);
  let keepsReserve = false;
  for (const [name, service] of services) {
    const ofService = lost.get(name) ?? [];
    if (losesLastUp(service, ofService)) {
      const { idle = 0, in_use: inUse = 0 } = service.reserves ?? {};
      keepsReserve ||= idle + inUse > ofService.filter(isReserve).length;
      emptied.push(name);
    } else if (service.late + service.preserved > 0 && ofService.some(works)) {
      doubted.push(name);
    }
  }
  const callersFind = keepsReserve ? 'none, or only a reserve' : 'none';
  return { emptied, callersFind, leftLate: await loseAllThatWork(doubted, lost) };
}

/** @param {string[]} services */
export const serviceNames = (services) => services.map(serviceText).join(', ');

/** @param {Losses} losses */
export const hasLosses = ({ emptied, leftLate }) => emptied.length + leftLate.length > 0;

/** @param {Losses} losses @param {string} verb "drains" @param {string} label of the tick */
export function lossWarning(losses, verb, label) {
  const { emptied, callersFind, leftLate } = losses;
  return h('div.warning', { key: 'losses', role: 'alert' }, hasLosses(losses) && hurdle(label, JSON.stringify(losses), [
    emptied.length > 0 && h('p', null, h('b', null, `This ${verb} the last UP instance of ${serviceNames(emptied)}.`),
      ` Callers will find ${callersFind}.`),
    leftLate.length > 0 && h('p', null,
      h('b', null, `This ${verb} the last working instance of ${serviceNames(leftLate)}.`),
      ' The others that are UP are late or preserved, so they may be dead.'),
  ]));
}
