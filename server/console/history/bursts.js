// What the rules for episodes share.
/** @import {RegistryEvent} from '../lib/documents.js' */
/** @import {TimedEvent} from './load.js' */
import { serviceText } from '../lib/names.js';

/**
 * @typedef {object} Episode
 * @property {number} from
 * @property {number} until the time of its last event
 * @property {string} kind
 * @property {string} subject
 * @property {string} text
 * @property {string[]} path that of the subject's page
 * @property {import('./downtime.js').Downtime} [downtime] of an outage, a failover or a failback
 * @property {number} [instances]
 * @property {string} [version]
 * @property {string} [previous] the version before it
 * @property {string} [host] of a decision about instances at one address
 * @property {string} [remark] who has decided, and why
 * @property {boolean} [problem]
 * @property {boolean} [open] a failure without a recovery, or an outage, failover or drain without an end
 * @property {boolean} [broken] a deployment that was followed by a crash loop, or that loop
 * @property {boolean} [detail] a part of another episode, which the summary leaves out
 * @property {boolean} [inGap] some of its events may be missing
 */

/** Events of one kind and subject belong together unless they are further apart than this. */
export const PAUSE_MS = 300_000;
/** The same for the failures of one instance, and for the outages of one service. */
export const FLAP_PAUSE_MS = 3_600_000;
/** Spring reports DOWN just before it deregisters. */
export const SHUTDOWN_MAX_MS = 120_000;

/** @template T @param {T[]} list */
export const lastOf = (list) => list[list.length - 1];
/** @param {{from: number}} a @param {{from: number}} b */
export const byTime = (a, b) => a.from - b.from;
/** @param {string} a @param {string} b */
const byText = (a, b) => Number(a > b) - Number(a < b);
/** @param {Episode} a @param {Episode} b */
export const inOrder = (a, b) =>
  byTime(a, b) || byText(a.subject, b.subject) || byText(a.kind, b.kind) || byText(a.text, b.text);
/** Whether it is about nodes or a preservation. @param {Episode} episode */
export const isOfRegistry = ({ path }) => path.length === 1;
/** Whether it is an outage, or a failover that needs attention. @param {Episode} episode */
export const isOutage = ({ downtime, problem }) => Boolean(downtime && problem);
/** @param {RegistryEvent} event */
export const arrives = (event) => Boolean(!event.old_status && event.new_status);
/** @param {RegistryEvent} event */
export const leaves = (event) => Boolean(event.old_status && !event.new_status);
/** @param {RegistryEvent} event */
export const idOf = (event) => event.id ?? event.absent_id;
/** @param {RegistryEvent} event */
export const nameOf = ({ service = '', id }) => `${serviceText(service)} ${id}`;
/** An id that begins with the name of its service stands alone. @param {RegistryEvent} event */
export function labelOf({ service = '', id = '' }) {
  const name = serviceText(service);
  return id.startsWith(name) && /^[-_.:]/.test(id.slice(name.length)) ? id : `${name} ${id}`;
}
/** @param {{service?: string}} event */
export const aboutService = ({ service = '' }) => ({ subject: serviceText(service), path: ['services', service] });

/** Groups the items of one key, and begins a new group after each pause. The items must be ordered by time.
 * @template {{from: number}} T @param {T[]} items @param {number} pauseMs @param {(item: T) => unknown} [keyOf] */
export function burstsOf(items, pauseMs, keyOf = () => null) {
  /** @type {T[][]} */
  const bursts = [];
  /** @type {Map<unknown, T[]>} */
  const latest = new Map();
  for (const item of items) {
    const burst = latest.get(keyOf(item));
    if (burst && item.from - lastOf(burst).from <= pauseMs) {
      burst.push(item);
    } else {
      bursts.push([item]);
      latest.set(keyOf(item), lastOf(bursts));
    }
  }
  return bursts;
}

/** Joins the first three distinct names, and counts the others. @param {(string | undefined)[]} names */
export function fewNames(names) {
  const distinct = [...new Set(names)];
  return distinct.slice(0, 3).join(', ') + (distinct.length > 3 ? ` and ${distinct.length - 3} more` : '');
}

/** @param {TimedEvent[]} events */
export const idsOf = (events) => fewNames(events.map(idOf));

/** @param {TimedEvent[]} events of one service @param {string} kind @param {string} [more] what follows the ids
 * @returns {Episode} */
export function episodeOf(events, kind, more = '') {
  return { from: events[0].from, until: lastOf(events).from, kind, ...aboutService(events[0]),
    text: idsOf(events) + more, instances: new Set(events.map(idOf)).size };
}
