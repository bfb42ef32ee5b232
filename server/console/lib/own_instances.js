// Pages mean a service's own instances, unless the user asks for reserves. This is the one place that decides so.
// client/cli/own_instances.hpp is the CLI's twin.
/** @import {Instance, ServiceState} from './documents.js' */
/** @import {Query} from './place.js' */

/** @param {Instance} instance */
export const isReserve = ({ metadata }) => ['true', 'last'].includes(metadata['muster-reserve']?.toLowerCase());

/** Whether the service has reserves besides its own instances. After a day without an own instance, the reserves stand
 * for the service. @param {ServiceState | null} service */
export const hasReserveApart = (service) => Boolean(service?.own && (service.own.instances > 0 || service.outage));

/** The query for the instances that stand for the service.
 * @param {string} name @param {ServiceState | null} service @returns {Query} */
export const ownScope = (name, service) => ({ service: name, reserve: hasReserveApart(service) ? false : null });

/** Whether the service would have no own instance UP, or none at all, without these.
 * @param {ServiceState} service @param {Instance[]} lost */
export function losesLastUp({ statuses, reserves }, lost) {
  const up = lost.filter(({ status }) => status === 'UP');
  const ownUp = (statuses.UP ?? 0) - (reserves?.in_use ?? 0);
  if (ownUp > 0) return up.filter((one) => !isReserve(one)).length >= ownUp;
  return up.length > 0 && up.length >= (statuses.UP ?? 0);
}
