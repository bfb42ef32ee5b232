// How the states of instances and services look, and the sentences that say why, since when, and who decided.
/** @import {Counts, Instance, Override, ServiceState, States, Why} from '../lib/documents.js' */
/** @import {Look} from './layout.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, duration, moment, now, number, stopped } from '../lib/text.js';

/** @type {Record<string, Look>} Each instance is in one of these. client/cli/show/states.hpp has the same. */
export const STATES = {
  up: { tone: 'good', icon: 'up', word: 'Up' },
  late: { tone: 'warn', icon: 'late', word: 'Late' },
  preserved: { tone: 'warn', icon: 'preserved', word: 'Preserved' },
  down: { tone: 'bad', icon: 'down', word: 'Down' },
  unknown: { tone: 'warn', icon: 'warning', word: 'Unknown' },
  starting: { tone: 'paused', icon: 'starting', word: 'Starting' },
  drained: { tone: 'paused', icon: 'paused', word: 'Drained' },
  out_of_service: { tone: 'paused', icon: 'paused', word: 'Out of service' },
};

/** @type {Record<string, Look>} by state, cause, or health of a service */
export const LOOKS = {
  ...STATES,
  check_pending: STATES.starting,
  idle_reserve: { tone: 'paused', icon: 'paused', word: 'Idle reserve' },
  unreachable: STATES.down,
  suspected: { tone: 'warn', icon: 'warning', word: 'May be dead' },
  gone: { tone: 'bad', icon: 'gone', word: 'Gone' },
  ended: { tone: 'bad', icon: 'removed', word: 'Ended' },
  degraded: { tone: 'warn', icon: 'warning', word: 'Degraded' },
  flapping: { tone: 'warn', icon: 'changed', word: 'Flapping' },
  unresponsive: { tone: 'bad', icon: 'late', word: 'No response' },
  reduced: { tone: 'paused', icon: 'paused', word: 'Reduced' },
  ok: { tone: 'good', icon: 'up', word: 'OK' },
};

/** @param {Instance} instance */
export function stateOf({ status, lease, override }) {
  if (status === 'OUT_OF_SERVICE' && override?.value === status) return 'drained';
  return status === 'UP' && lease.state !== 'ok' ? lease.state : status.toLowerCase();
}

/** @param {Instance} instance */
export const lookOf = (instance) => STATES[stateOf(instance)] ?? STATES.unknown;

/** Whether callers get the instance although its check times out. @param {Instance} instance */
export const doesNotRespond = (instance) =>
  stateOf(instance) === 'late' && Boolean(instance.check) && instance.check?.kind !== 'ttl';

/** Says more than "degraded" where it can. @param {ServiceState} service @param {States} states */
export function lookOfService({ health, flapping }, states) {
  if (health !== 'degraded') return LOOKS[health];
  if (states.up === 0 && states.late > 0) return LOOKS.unresponsive;
  return flapping ? LOOKS.flapping : LOOKS.degraded;
}

/** Whether no instance fails now, although one is flapping. @param {ServiceState} service */
export const worksButFlaps = ({ health, flapping }) => Boolean(flapping) && ['ok', 'reduced'].includes(health);

/** The counts of the API overlap: a crashed instance is DOWN, unreachable and late. Where they leave the states open,
 * this asks the node. @param {Counts} counts @param {import('../lib/place.js').Query} scope what they are about
 * @returns {Promise<States>} */
export async function countStates(counts, scope) {
  const { UP = 0, DOWN = 0, UNKNOWN = 0, STARTING = 0, OUT_OF_SERVICE = 0 } = counts.statuses;
  /** @param {string} status @param {number} marked @returns {Promise<Counts>} */
  const countsOf = async (status, marked) => (marked > 0 && counts.statuses[status] < counts.instances
    ? (await read('instances', { ...scope, status, limit: 0 })).counts
    : counts);
  const [ofUp, ofOut] =
    await Promise.all([countsOf('UP', counts.late + counts.preserved), countsOf('OUT_OF_SERVICE', counts.drained)]);
  const late = Math.min(ofUp.late, UP);
  const preserved = Math.min(ofUp.preserved, UP - late);
  const drained = Math.min(ofOut.drained, OUT_OF_SERVICE);
  return { up: UP - late - preserved, late, preserved, down: DOWN, unknown: UNKNOWN, starting: STARTING, drained,
    out_of_service: OUT_OF_SERVICE - drained };
}

/** How long callers get an instance whose check times out while its service fails open.
 * @param {Instance} instance with its evidence @param {import('../lib/documents.js').OwnNode} own */
export function patienceSentence({ check, lease, why }, own) {
  if (lease.evidence !== 'service_short') return lease.evidence === 'port_open' && ' Its port is open.';
  const limit = Number(own.config?.['self_preservation.preserve_max_infrastructure_s']?.value);
  const end = Date.parse(why.find(({ cause }) => cause === 'late')?.since ?? '') + limit * 1000;
  return check && end > now()
    ? [' Too few other instances work, so that lasts until ', moment(new Date(end).toISOString()), '.']
    : ' Too few other instances work.';
}

/** Whether muster-sync has written it, so that it reports the status of its original. @param {string} id */
const isCopy = (id) => id.startsWith('muster-sync.');

/** Whether a Nacos client has registered it with `enabled=false`, and nobody has put it online.
 * @param {Instance} instance */
export const isDisabled = ({ id, metadata, reported_status: reported, override }) =>
  !isCopy(id) && Object.hasOwn(metadata, 'nacos-name') && reported === 'OUT_OF_SERVICE' && override?.value !== 'UP';

/** @param {string} text */
export const quoted = (text) => h('q', null, text);

/** @param {Override} override @param {string | null} since @returns {any[]} */
export function overrideSentence({ value, by, forwarded, reason, until, owner, drains }, since) {
  if (drains) return drains.map((one) => [overrideSentence(one, null), ' ']);
  return [
    value === 'OUT_OF_SERVICE' ? 'Drained' : `Set to ${value}`,
    owner && ` for ${owner}`,
    by && [forwarded ? ' ' : ' by ', h('b', null, by)],
    since && [' at ', moment(since)], reason ? [': ', quoted(reason), '. '] : ', without a reason. ',
    until ? ['Ends at ', moment(until), '.'] : 'It has no end.',
  ];
}

/** @param {Instance} instance @param {Why} why */
export function whySentence(instance, { cause, since, by }) {
  const from = since && [' since ', moment(since)];
  const node = by ? `node ${by}` : 'its home node';
  const interval = duration(instance.lease.interval_s * 1000);
  const called = instance.status === 'UP' && ' Callers still get it.';
  if (instance.override && (cause === 'drained' || cause === 'overridden')) {
    return overrideSentence(instance.override, since);
  }
  switch (cause) {
    case 'reported':
      if (isDisabled(instance)) return ['It is registered through Nacos as disabled', from, '.'];
      if (isCopy(instance.id)) return [`It is a copy, whose original is ${instance.reported_status}`, from, '.'];
      return [`The instance itself reports ${instance.reported_status}`, from, '.'];
    case 'unreachable':
      return [by && !instance.check ? 'It crashed' : 'It went down', since && [' at ', moment(since)], ': ',
        stopped(instance.unreachable?.reason ?? 'no reason given')];
    case 'idle_reserve':
      return ['It is a reserve, which gets calls only while no preferred instance works.'];
    case 'check_pending':
      return ['Its check has had no result yet.'];
    case 'suspected':
      return ['It may be dead: a newer instance has its address and port, and the same check. ',
        'If it is dead, deregister it; callers then find none unless another instance is UP. ',
        'If it still runs, register it again.'];
    case 'late':
      if (instance.check) return ['Its check has timed out', from, '.', called];
      return ['Its heartbeat is overdue', from, ` at ${node}, which expects one every ${interval}.`, called];
    case 'preserved':
      return ['Preserved', from, '. Its lease ran out, but it stays listed, since the network may be at fault. ',
        `It last renewed at ${node}.`, called];
    default:
      return [cause, from, '.'];
  }
}

/** The lease of an unreachable instance is late too, which tells nothing more. @param {Instance} instance */
export const causesOf = ({ why, unreachable }) => why.filter(({ cause }) => !(unreachable && cause === 'late'));

/** @param {Instance} instance */
export const whySentences = (instance) =>
  causesOf(instance).map((why, index) => [index > 0 && ' ', whySentence(instance, why)]);

/** @param {Counts} counts */
export const upOf = (counts) => counts.statuses.UP ?? 0;

/** "2 down, 1 drained", or "" if all is well. @param {States} states */
export const troubleText = (states) => Object.keys(STATES).filter((state) => state !== 'up' && states[state] > 0)
  .map((state) => `${number(states[state])} ${STATES[state].word.toLowerCase()}`).join(', ');

/** @param {States} states */
const sizeOf = (states) => Object.values(states).reduce((sum, n) => sum + n, 0);

/** @param {States} states */
export function shareText(states) {
  const trouble = troubleText(states);
  return `${number(states.up)} of ${count(sizeOf(states), 'instance')} up${trouble && `; ${trouble}`}.`;
}

/** @param {ServiceState} service @param {States} states */
export function serviceSentence(service, states) {
  const end = service.health === 'ended' ? 'was deregistered' : 'left';
  return service.gone_since ? [`Its last instance ${end} at `, moment(service.gone_since), '.'] : shareText(states);
}

const PIPS_MAX = 20;

/** One pip for each instance, or a bar if there are many. A text beside it must say the same. @param {States} states */
export function gauge(states) {
  const parts = { good: 0, warn: 0, paused: 0, bad: 0, quiet: 0 };
  for (const [state, { tone }] of Object.entries(STATES)) parts[tone] += states[state];
  return h(sizeOf(states) > PIPS_MAX ? 'span.gauge' : 'span.gauge.pips', { 'aria-hidden': 'true' },
    Object.entries(parts).map(([tone, n]) => n > 0 && h(`i.${tone}`, { style: `--count: ${n}` })));
}

/** The weight that muster's clients use. @param {unknown} text from the metadata */
export function weightOf(text) {
  const weight = /^-?\d+(\.0*)?$/.test(String(text).trim()) ? Number(text) : 100;
  return weight < 0 ? 1 : Math.min(weight, 10_000);
}
