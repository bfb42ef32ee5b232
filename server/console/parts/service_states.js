// How the state of a whole service looks, and its sentences. client/cli/service_rows.hpp has the same words.
/** @import {Service, ServiceState, States, Summary} from '../lib/documents.js' */
import { h } from '../lib/dom.js';
import { hasReserveApart } from '../lib/own_instances.js';
import { at, count, duration, moment, now, number } from '../lib/text.js';
import { badge } from './layout.js';
import { LOOKS, shareText } from './states.js';

/** The worst comes first. */
export const SERVICE_STATES =
  ['down', 'gone', 'not_responding', 'failed_over', 'degraded', 'on_reserve', 'reduced', 'ok', 'ended'];
/** In these, no own instance works. A failed deployment leaves a service that has ended. */
export const OUTAGE_STATES = ['down', 'gone', 'not_responding', 'failed_over', 'ended'];

/** @type {Record<string, string>} Each continues "its instances". client/cli/outage_causes.hpp has the same table. */
const CAUSE_WORDS = {
  failed: 'have failed', evicted: 'were evicted', no_response: 'are not responding', preserved: 'send no heartbeats',
  reported_down: 'report DOWN', drained: 'are drained or out of service', deregistered: 'were deregistered',
  starting: 'are starting',
};

/** @param {ServiceState} service */
export const stateOfService = ({ state, health }) => state ?? health;

/** @param {ServiceState} service */
export const lookOfService = (service) => LOOKS[stateOfService(service)] ?? LOOKS[service.health];

/** Flapping is a mark beside the state. @param {ServiceState} service */
export const serviceBadges = (service) =>
  [badge(lookOfService(service)), ...(service.flapping ? [badge(LOOKS.flapping)] : [])];

/** How many services are in each state. @param {Summary} summary @returns {Record<string, number>} */
export const serviceCounts = (summary) => summary.service_states ?? summary.health;

/** The states of its own instances, from a row with details. @param {Service} service @returns {States} */
export const ownStates = (service) => service.own_states ?? {};

/** Continues the name of a service that is out or on its reserve. @param {ServiceState} service */
export function outagePhrase(service) {
  const state = stateOfService(service);
  if (state === 'failed_over') return `has failed over to ${service.failover?.served_by || 'its reserve'}`;
  if (state === 'not_responding') return 'is not responding';
  if (state === 'on_reserve') return 'is on reserve';
  if (state === 'ended' && service.outage?.cause === 'deregistered') return 'is stopped';
  return service.statuses.UP ? 'has no instance that renews' : 'has no instance UP';
}

/** How long the service has been out, and who serves its callers. @param {ServiceState} service */
export function outageSentences({ outage, failover, own, gone_since: gone }) {
  const lasts = outage && !gone &&
    ['It has been ', h('b', null, `out for ${duration(now() - Date.parse(outage.since))}`),
      ', since ', at(outage.since), '. '];
  if (!failover) return lasts;
  const reserve = ['Its reserve (', h('b', null, failover.served_by), ')'];
  if (outage) {
    const words = CAUSE_WORDS[outage.cause];
    const why = words ? `its own instances ${words}` : 'none of its own instances works';
    return [lasts, reserve, ` serves its callers, because ${why}. `];
  }
  const since = moment(failover.since);
  return own?.instances
    ? [reserve, ' has been in use since ', since, ', because too few of its own instances can take calls. ']
    : [reserve, ' has served its callers since ', since, ', because it has no own instance here. '];
}

/** Whether it has own instances and reserves, but none of these could take its calls. @param {ServiceState} service */
export const lacksCover = ({ own, reserves }) => Boolean(own?.instances) && !reserves;

/** "2 reserves", "1 of 2 reserves working". @param {ServiceState} service */
export function reserveText(service) {
  const all = service.instances - (service.own?.instances ?? 0);
  const working = (service.reserves?.idle ?? 0) + (service.reserves?.in_use ?? 0);
  if (working === 0) return 'no working reserve';
  return working < all ? `${number(working)} of ${count(all, 'reserve')} working` : count(all, 'reserve');
}

/** @param {ServiceState} service @param {States} states of its own instances */
export function serviceSentence(service, states) {
  const end = service.health === 'ended' ? 'was deregistered' : 'left';
  if (service.gone_since) return [`Its last instance ${end} at `, moment(service.gone_since), '.'];
  if (!hasReserveApart(service)) return shareText(states);
  return service.own?.instances ? shareText(states, 'own instance') : 'It has no own instance left.';
}
