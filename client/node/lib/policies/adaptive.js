/**
 * `adaptive`: at random by weight, where results of calls move the weights. Good results add a little and bad ones take
 * away more, as in the congestion control of TCP.
 */
import { firstOrBetter } from './automatic.js';

/** The points of an endpoint that has had no calls. */
export const POINTS = 100;
const POINTS_MIN = 1; // never 0, so that an endpoint that has recovered gets calls
const POINTS_MAX = 200;
const STEPS = { success: 1, rejected: 1, timeout: -5, network_error: -10, server_error: -5, not_sent: -10 };

export function adaptive(choice) {
  const { usable } = choice.pool;
  const shareOf = (one) => one.currentWeight * one.points;
  let left = choice.random() * usable.reduce((sum, one) => sum + shareOf(one), 0);
  const first = usable.find((one) => (left -= shareOf(one)) < 0) ?? usable[usable.length - 1];
  return firstOrBetter(first, choice);
}

/** The points after a measured call with this outcome. */
export function pointsAfter(points, outcome) {
  return Math.min(Math.max(points + STEPS[outcome], POINTS_MIN), POINTS_MAX);
}
