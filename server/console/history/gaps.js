// The times of which the node has no record.
/** @import {Gap} from '../lib/documents.js' */
import { now } from '../lib/text.js';

/** @typedef {{from: number, until: number, notable: boolean, isolated: boolean}} TimedGap `notable`: a reader must be
 *   told of it. A quick restart is not worth that, since the node catches up afterwards. `isolated`: the node was cut
 *   off from the others. It did record events, but they may be incomplete or wrong. */

const CLOCK_DIFFERENCE_MAX_MS = 60_000;
const NOTABLE_MIN_MS = 15_000; // a node itself records no shorter pause

/** Whether the node's clock must have been ahead when it recorded this time. @param {number} time */
export const isAhead = (time) => time > now() + CLOCK_DIFFERENCE_MAX_MS;

/** Leaves out those that end in the future. They come from a clock that was ahead, and cover recorded events.
 * @param {Gap[]} gaps @returns {TimedGap[]} */
export function credible(gaps) {
  return gaps.map((gap) => {
    const [from, until] = [Date.parse(gap.from), Date.parse(gap.until)];
    const notable = until - from >= NOTABLE_MIN_MS || gap.reason === 'not_stored';
    return { from, until, notable, isolated: gap.reason === 'isolated' };
  }).filter(({ until }) => !isAhead(until));
}
