/**
 * Decides which responses are suspicious, and which events explain a loss. docs/client-contract.md has the rules.
 */

const LOSS_MIN = 2; // it is normal that a single instance disappears
/** Events with these causes mean that the instance was removed on purpose. */
const REMOVALS = new Set(['cancelled', 'preservation_expired', 'preservation_released']);

/**
 * Whether the response lacks so many instances that the client must look for the reason. Each argument is a Map by id.
 * @param {Map<string, unknown>} list
 * @param {Map<string, unknown>} unexplained instances that were missing from earlier responses for no known reason;
 * those in the list are preserved
 * @param {Map<string, unknown>} received
 * @param {boolean} isOutdated whether the list is an old one from disk
 */
export function isSuspicious(list, unexplained, received, isOutdated = false) {
  if (list.size && !received.size) return true;
  if (isOutdated) return false;
  const all = new Map([...unexplained, ...list]);
  const lost = lostOf(all, received);
  return lost.some((id) => list.has(id) && unexplained.has(id)) || (lost.length >= LOSS_MIN && 2 * lost.length > all.size);
}

/** The known ids that the response lacks. */
export function lostOf(known, received) {
  return [...known.keys()].filter((id) => !received.has(id));
}

/**
 * The ids in `lost` of instances that were removed on purpose, according to their latest events.
 * @param {any[]} events oldest first
 * @param {string[]} lost
 */
export function explained(events, lost) {
  const latest = new Map(lost.map((id) => [id, null]));
  for (const event of events) {
    if (latest.has(event?.id)) latest.set(event.id, event.cause);
  }
  return lost.filter((id) => REMOVALS.has(latest.get(id)));
}
