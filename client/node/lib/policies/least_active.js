/**
 * `least_active`: of two random endpoints the one with fewer calls in flight, relative to its weight. Source:
 * Mitzenmacher, "The power of two choices in randomized load balancing", 2001.
 */
import { isBusier, mayMove } from '../evidence.js';

export function leastActive({ pool, random }) {
  const first = pool.byWeight(random);
  const second = pool.secondTo(first, random);
  return mayMove(first, second) && isBusier(first, second, 'inFlight', 1) ? second : first;
}
