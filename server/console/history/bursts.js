// What the rules for episodes share.
/** @import {RegistryEvent} from '../lib/documents.js' */
import { serviceText } from '../lib/names.js';

/** @typedef {{from: number, until: number, kind: string, subject: string, text: string, path: string[]}} Episode
 *   `until` is the time of its last event, and `path` that of the subject's page. */

/** Events of one kind and subject belong together unless they are further apart than this. */
export const PAUSE_MS = 300_000;

/** @template T @param {T[]} list */
export const lastOf = (list) => list[list.length - 1];
/** @param {{from: number}} a @param {{from: number}} b */
export const byTime = (a, b) => a.from - b.from;
/** @param {RegistryEvent} event */
export const nameOf = ({ service = '', id }) => `${serviceText(service)} ${id}`;
/** @param {RegistryEvent} event */
export const aboutService = ({ service = '' }) => ({ subject: serviceText(service), path: ['services', service] });

/** Groups the items of one key, and begins a new group after each pause. The items must be ordered by time.
 * @template {{from: number}} T @param {T[]} items @param {number} pauseMs @param {(item: T) => unknown} keyOf */
export function burstsOf(items, pauseMs, keyOf) {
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
