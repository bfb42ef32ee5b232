// Finds the instances that an action is for, as they are now: the rows of a page may be old, or only a part.
/** @import {Instance, InstancePage, Key, Override, Overrides, ServiceState} from '../lib/documents.js' */
/** @import {Query} from '../lib/place.js' */
import { read } from '../lib/api.js';
import { may } from '../lib/session.js';
import { number } from '../lib/text.js';

const TARGETS_MAX = 5000;
const NAMES_PER_REQUEST = 10; // keeps the URL short

/**
 * @typedef {Key & {override: Override | null, address?: string | null}} Target an instance, which may be absent
 * @typedef {{instances: Instance[], absent: Target[], forbidden: Target[], services: Map<string, ServiceState>}} Found
 *   `absent` have left an override behind. The roles allow no action on the `forbidden`. `services` has the whole
 *   services.
 * @typedef {() => Promise<Found>} Targets
 */

/** A service name has no slash. @param {Key} key */
export const keyOf = ({ service, id }) => `${service}/${id}`;

/** As many as fit into one request. @template Item @param {Item[]} items */
export const portions = (items) => Array.from({ length: Math.ceil(items.length / NAMES_PER_REQUEST) },
  (_, index) => items.slice(index * NAMES_PER_REQUEST, (index + 1) * NAMES_PER_REQUEST));

/** Whatever the roles allow. @param {Query[]} queries @param {(instance: Instance) => boolean} [wanted] */
export async function findPresent(queries, wanted = () => true) {
  /** @type {Map<string, Instance>} */
  const instances = new Map();
  /** @type {Map<string, ServiceState>} */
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

/** @param {Query} query @returns {Promise<Target[]>} */
async function findAbsent(query) {
  /** @type {Overrides} */
  const { overrides } = await read('overrides', query);
  return overrides.map((one) => ({ ...one, override: one }));
}

/** @param {Pick<Found, 'instances' | 'services'>} present @param {Target[]} absent @returns {Found} */
function byRoles({ instances, services }, absent) {
  const allowed = (/** @type {Key} */ { service }) => may('operate', service);
  const forbidden = [...instances, ...absent].filter((one) => !allowed(one));
  return { instances: instances.filter(allowed), absent: absent.filter(allowed), forbidden, services };
}

/** @param {Query} query @returns {Targets} */
export const matching = (query) => async () => byRoles(await findPresent([query]), []);

/** Also the drained instances that have not returned yet, as after a reboot. @param {string} host @returns {Targets} */
export const ofHost = (host) => async () => {
  const [present, absent] = await Promise.all([findPresent([{ host }]), findAbsent({ host })]);
  return byRoles(present, absent.filter(({ address, override }) => address && override?.value === 'OUT_OF_SERVICE'));
};

/** @param {Key[]} keys @returns {Targets} */
export const picked = (keys) => async () => {
  const wanted = new Set(keys.map(keyOf));
  const isWanted = (/** @type {Key} */ key) => wanted.has(keyOf(key));
  const present = await findPresent(portions(keys).map((some) =>
    ({ service: [...new Set(some.map((key) => key.service))], id: some.map((key) => key.id) })), isWanted);
  return byRoles(present, present.instances.length < wanted.size ? (await findAbsent({})).filter(isWanted) : []);
};

/** Null if it is not registered. @param {Key} key @returns {Promise<Instance | null>} */
export const presentInstance = async ({ service, id }) =>
  (await read('instances', { service, id })).instances[0] ?? null;
