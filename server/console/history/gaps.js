// The times of which the node has no record.
/** @import {Gap} from '../lib/documents.js' */
import { now } from '../lib/text.js';

/** @typedef {{from: number, until: number, isolated: boolean}} TimedGap `isolated`: the node was cut off from the
 *   others. It did record events, but they may be incomplete or wrong. */

const CLOCK_DIFFERENCE_MAX_MS = 60_000;

/** Whether the node's clock must have been ahead when it recorded this time. @param {number} time */
export const isAhead = (time) => time > now() + CLOCK_DIFFERENCE_MAX_MS;

/** Leaves out those that end in the future. They come from a clock that was ahead, and cover recorded events.
 * @param {Gap[]} gaps @returns {TimedGap[]} */
export function credible(gaps) {
  return gaps.map(({ from, until, reason }) =>
    ({ from: Date.parse(from), until: Date.parse(until), isolated: reason === 'isolated' }))
    .filter(({ until }) => !isAhead(until));
}
