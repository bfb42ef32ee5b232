// Drains and unexplained removals, which state their own reasons.
/** @import {Episode} from './bursts.js' */
/** @import {TimedEvent} from './load.js' */
import { isUnexplained, lookOfEvent } from '../parts/events.js';
import { burstsOf, episodeOf, idOf, lastOf, PAUSE_MS } from './bursts.js';

/** @param {TimedEvent} event */
const wordsOf = (event) => lookOfEvent(event)[2].toLowerCase();
/** @param {TimedEvent} event */
const remarkOf = ({ by, forwarded, reason }) =>
  (by ? `, ${forwarded ? '' : 'by '}${by}` : '') + (reason ? `: ${reason}` : '');

/** What has become of the drains that are still open, or were part of a deployment.
 * @param {TimedEvent[]} events @param {Set<TimedEvent>} deployed */
function fatesOfDrains(events, deployed) {
  /** @type {Map<TimedEvent, 'open' | 'deployment'>} */
  const fates = new Map();
  for (const own of burstsOf(events, Infinity, idOf)) {
    /** @type {TimedEvent[]} the events of the one that lasts */
    let drain = [];
    let restarted = false;
    const end = (/** @type {TimedEvent[]} */ ended) => {
      if (restarted) for (const one of ended) fates.set(one, 'deployment');
      drain = drain.filter((one) => !ended.includes(one));
    };
    const endAll = () => {
      end(drain);
      restarted = false;
    };
    for (const event of own) {
      const { cause, by, new_status: after } = event;
      if (event.old_status === 'UP') endAll(); // the node has missed the end
      if (cause === 'drained' || (cause === 'undrained' && drain.length > 0)) drain.push(event);
      restarted ||= drain.length > 0 && deployed.has(event);
      if (after === 'UP' || (cause === 'undrained' && after !== 'OUT_OF_SERVICE')) {
        endAll();
      } else if (cause === 'undrained') {
        // Another drain goes on, or the instance is out of service by itself. So only its author's last one has ended.
        const last = drain.filter((one) => one.cause === 'drained' && one.by === by).at(-1);
        if (last) end([last, event]);
      }
    }
    const listed = lastOf(own).new_status;
    for (const one of drain) {
      if (!listed && restarted) fates.set(one, 'deployment');
      if (listed && one.cause === 'drained' && !one.until) fates.set(one, 'open');
    }
  }
  return fates;
}

/** @param {TimedEvent[]} events of one service @param {Set<TimedEvent>} deployed @returns {Episode[]} */
export function decisionEpisodes(events, deployed) {
  const decisions = events.filter((one) => ['drained', 'undrained'].includes(one.cause) || isUnexplained(one));
  const fates = fatesOfDrains(events, deployed);
  const keyOf = (/** @type {TimedEvent} */ one) => [wordsOf(one), fates.get(one), remarkOf(one)].join('\n');
  return burstsOf(decisions, PAUSE_MS, keyOf).map((burst) => {
    const [first] = burst;
    const [remark, open] = [remarkOf(first), fates.get(first) === 'open'];
    const onOneHost = !isUnexplained(first) && burst.every(({ address }) => address === first.address);
    return { ...episodeOf(burst, wordsOf(first), remark), remark, host: (onOneHost && first.address) || undefined,
      open, problem: open, detail: fates.get(first) === 'deployment' };
  });
}
