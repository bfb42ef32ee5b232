// Sums events up as episodes, such as a deployment or an outage. `muster history` has the same rules and sentences in
// client/cli/history, and both are tested with tests/functional/histories.py.
/** @import {Gap} from '../lib/documents.js' */
/** @import {Episode} from './bursts.js' */
/** @import {TimedEvent} from './load.js' */
/** @import {Failure} from './failures.js' */
import { isOutageEvent } from '../parts/events.js';
import { burstsOf, inOrder, isOfRegistry } from './bursts.js';
import { decisionEpisodes } from './decisions.js';
import { deploymentEpisodes, nameDeploymentsOfLoops } from './deployments.js';
import { crashEpisodes, remainingEpisodes } from './failures.js';
import { credible, isInterrupted } from './gaps.js';
import { registryEpisodes } from './node_episodes.js';
import { outageEpisodes } from './outages.js';

/** Any later gap may hide the end of an open episode. @param {Episode} episode */
const untilOf = ({ open, until }) => (open ? Infinity : until);

/** @param {TimedEvent[]} events ordered by time. Those of outages may be earlier than `since`.
 * @param {Gap[]} named by the node @param {number} since @returns {Episode[]} the oldest first */
export function episodesOf(events, named, since) {
  const gaps = credible(named);
  /** @type {Failure[]} */
  const waiting = [];
  const byService = new Map(burstsOf(events.filter(({ kind }) => !kind), Infinity, ({ service }) => service)
    .map((own) => [own[0].service, own]));
  const ofInstances = [...byService.values()].flatMap((own) => {
    const deployed = new Set();
    const moves = deploymentEpisodes(own, deployed);
    const { episodes, loops } = crashEpisodes(own, gaps, waiting);
    nameDeploymentsOfLoops(loops, moves, own);
    return [...moves, ...decisionEpisodes(own, deployed), ...episodes];
  });
  const outages = burstsOf(events.filter(isOutageEvent), Infinity, ({ name }) => name)
    .flatMap((own) => outageEpisodes(own, { ofInstances: byService.get(own[0].name) ?? [], gaps }, since));
  return [...ofInstances, ...outages, ...remainingEpisodes(waiting, gaps), ...registryEpisodes(events, named)]
    .map((one) => ({ ...one, inGap: !isOfRegistry(one) && isInterrupted(gaps, one.from, untilOf(one)) })).sort(inOrder);
}
