/** `automatic`: round robin, but a call moves to another endpoint on evidence of harm. */
import { isBusier, mayMove, wouldOverload } from '../evidence.js';

const COMPARISONS = 8; // of a suspect with other endpoints
const TWICE_AS_BUSY = 2;

export function automatic(choice) {
  if (choice.skipsTurn || !usesOwnZone(choice)) return inTurn(choice);
  const own = inTurn({ ...choice, ...choice.ownZone });
  const better = firstOrBetter(own, choice);
  if (better === own || wouldOverload(own, better)) return own;
  return choice.random() < choice.evidence.leavingShare(own, better) ? better : own;
}

/** Returns `first`, or a random other endpoint if that is more than twice as good. */
export function firstOrBetter(first, { pool, random, evidence }) {
  const second = pool.secondTo(first, random);
  const cost = Math.exp(evidence.difference(first, second)) / TWICE_AS_BUSY;
  return mayMove(first, second) && isBusier(first, second, 'waiting', cost) ? second : first;
}

/** A zone whose endpoints have little weight, such as a canary, gets only a part of the calls. */
function usesOwnZone({ ownZone, pool, random }) {
  if (!ownZone?.pool.usable.length) return false;
  const meanWeight = ({ total, usable }) => total / usable.length;
  const share = (2 * meanWeight(ownZone.pool)) / meanWeight(pool);
  return share >= 1 || random() < share;
}

/** A retry has no `turns`: if it took one, all first attempts could go to the same endpoint. */
function inTurn({ pool, turns, random, skipsTurn, evidence }) {
  const first = turns && !skipsTurn ? turns.next(pool, random) : pool.byWeight(random);
  first.history.crowd.add(first.history.waiting);
  if (!evidence.isSuspect(first.history)) return first;
  const tolerated = -Math.log1p(-random());
  for (let time = 0; time < COMPARISONS; time += 1) {
    const second = pool.secondTo(first, random);
    if (mayMove(first, second) && evidence.harm(first, second) > tolerated) return second;
  }
  return first;
}
