// How the state of a whole service looks, and its sentences. client/cli/service_rows.hpp has the same words.
/** @import {Service, ServiceState, States, Summary} from '../lib/documents.js' */
import { h } from '../lib/dom.js';
import { hasReserveApart } from '../lib/own_instances.js';
import { at, duration, moment, now } from '../lib/text.js';
import { badge } from './layout.js';
import { LOOKS, shareText } from './states.js';

/** The worst comes first. */
export const SERVICE_STATES =
  ['down', 'gone', 'not_responding', 'failed_over', 'degraded', 'on_reserve', 'reduced', 'ok', 'ended'];
/** In these, no own instance works. A failed deployment leaves a service that has ended. */
export const OUTAGE_STATES = ['down', 'gone', 'not_responding', 'failed_over', 'ended'];

/** @type {Record<string, string>} by the cause of an outage */
const WHY_ON_RESERVE = {
  failed: 'its own instances have failed',
  evicted: 'its own instances were evicted',
  no_response: 'its own instances are not responding',
  preserved: 'its own instances have stopped renewing',
  reported_down: 'its own instances report DOWN',
  drained: 'its own instances are drained or out of service',
  deregistered: 'its own instances were deregistered',
  starting: 'its own instances are starting',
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
export const ownStates = (service) => service.own_states ?? service.states ?? {};

/** Continues the name of a service that is out or on its reserve. @param {ServiceState} service */
export function outagePhrase(service) {
  const state = stateOfService(service);
  if (state === 'failed_over') return `has failed over to ${service.failover?.served_by || 'its reserve'}`;
  if (state === 'not_responding') return 'is not responding';
  if (state === 'on_reserve') return 'is on reserve';
  return service.statuses.UP ? 'has no instance that renews' : 'has no instance UP';
}

/** How long the service has been out, and who serves its callers. @param {ServiceState} service */
export function outageSentences({ outage, failover, own, gone_since: gone }) {
  const lasts = outage && !gone &&
    ['It has been ', h('b', null, `out for ${duration(now() - Date.parse(outage.since))}`),
      ', since ', at(outage.since), '. '];
  if (!failover) return lasts;
  const why = outage ? WHY_ON_RESERVE[outage.cause] ?? 'none of its own instances works'
    : own?.instances ? 'too few of its own instances work' : 'it has no own instance here';
  return [lasts, 'Its reserve (', h('b', null, failover.served_by), ') ',
    outage ? 'serves its callers' : ['has served its callers since ', moment(failover.since)], `, because ${why}. `];
}

/** @param {ServiceState} service @param {States} states of its own instances */
export function serviceSentence(service, states) {
  const end = service.health === 'ended' ? 'was deregistered' : 'left';
  if (service.gone_since) return [`Its last instance ${end} at `, moment(service.gone_since), '.'];
  if (!hasReserveApart(service)) return shareText(states);
  return service.own?.instances ? shareText(states, 'own instance') : 'It has no own instance left.';
}
