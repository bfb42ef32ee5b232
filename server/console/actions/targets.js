// Finds the instances that an action is for, as they are now: the rows of a page may be old, or only a part.
/** @import {Instance, InstancePage, Key, ServiceState} from '../lib/documents.js' */
/** @import {Query} from '../lib/place.js' */
import { read } from '../lib/api.js';
import { isReserve, losesLastUp } from '../lib/own_instances.js';
import { number } from '../lib/text.js';

const TARGETS_MAX = 5000;
const KEYS_PER_REQUEST = 10; // keeps the URL short

/**
 * @typedef {{instances: Instance[], services: Map<string, ServiceState>}} Found `services` has the whole services
 * @typedef {() => Promise<Found>} Targets
 */

/** A service name has no slash. @param {Key} key */
export const keyOf = ({ service, id }) => `${service}/${id}`;

/** @param {Query[]} queries @param {(instance: Instance) => boolean} wanted @returns {Promise<Found>} */
async function find(queries, wanted) {
  const instances = new Map();
  const services = new Map();
  for (const query of queries) {
    /** @type {string | null} */
    let after = null;
    do {
      /** @type {InstancePage} */
      const page = await read('instances', { ...query, limit: 1000, after });
      if (page.total > TARGETS_MAX) {
        throw new Error(`${number(page.total)} instances match. An action takes ${number(TARGETS_MAX)} at most.`);
      }
      for (const one of page.instances.filter(wanted)) instances.set(keyOf(one), one);
      for (const [name, service] of Object.entries(page.services)) services.set(name, service);
      after = page.next;
    } while (after);
  }
  return { instances: [...instances.values()], services };
}

/** @param {Query} query @returns {Targets} */
export const matching = (query) => () => find([query], () => true);

/** @param {Key[]} keys @returns {Targets} */
export const picked = (keys) => () => {
  const wanted = new Set(keys.map(keyOf));
  const queries = [];
  for (let from = 0; from < keys.length; from += KEYS_PER_REQUEST) {
    const some = keys.slice(from, from + KEYS_PER_REQUEST);
    queries.push({ service: [...new Set(some.map((key) => key.service))], id: some.map((key) => key.id) });
  }
  return find(queries, (instance) => wanted.has(keyOf(instance)));
};

/** The services that would lose their last own instance that is UP, or their last at all. @param {Found} found */
export function emptiedServices({ instances, services }) {
  /** @type {Map<string, Instance[]>} */
  const lost = new Map();
  for (const one of instances) if (!lost.get(one.service)?.push(one)) lost.set(one.service, [one]);
  return [...services].filter(([name, service]) => losesLastUp(service, lost.get(name) ?? [])).map(([name]) => name);
}

/** What the callers of those services find then. @param {Found} found */
export function whatCallersFind(found) {
  const keepsReserve = (/** @type {string} */ name) => {
    const { idle = 0, in_use: inUse = 0 } = found.services.get(name)?.reserves ?? {};
    return idle + inUse > found.instances.filter((one) => one.service === name && isReserve(one)).length;
  };
  return emptiedServices(found).some(keepsReserve) ? 'none, or only a reserve' : 'none';
}
