// How the states of instances look, and the sentences that say why, since when, and who decided.
/** @import {Counts, Instance, Override, States, Why} from '../lib/documents.js' */
/** @import {Look} from './layout.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, duration, moment, now, number, stopped } from '../lib/text.js';

/** @type {Record<string, Look>} Each instance is in one of these. client/cli/show/states.hpp has the same. */
export const STATES = {
  up: { tone: 'good', icon: 'up', word: 'Up' },
  late: { tone: 'warn', icon: 'late', word: 'Late' },
  not_responding: { tone: 'bad', icon: 'late', word: 'Not responding' },
  preserved: { tone: 'warn', icon: 'preserved', word: 'Preserved' },
  down: { tone: 'bad', icon: 'down', word: 'Down' },
  unknown: { tone: 'warn', icon: 'warning', word: 'Unknown' },
  starting: { tone: 'paused', icon: 'starting', word: 'Starting' },
  drained: { tone: 'paused', icon: 'paused', word: 'Drained' },
  out_of_service: { tone: 'paused', icon: 'paused', word: 'Out of service' },
  idle_reserve: { tone: 'quiet', icon: 'paused', word: 'Idle reserve' },
};

/** @type {Record<string, Look>} by the state of an instance or a service, or by a cause */
export const LOOKS = {
  ...STATES,
  check_pending: STATES.starting,
  unreachable: STATES.down,
  suspected: { tone: 'warn', icon: 'warning', word: 'May be dead' },
  gone: { tone: 'bad', icon: 'gone', word: 'Gone' },
  ended: { tone: 'bad', icon: 'removed', word: 'Ended' },
  degraded: { tone: 'warn', icon: 'warning', word: 'Degraded' },
  flapping: { tone: 'warn', icon: 'changed', word: 'Flapping' },
  avoided: { tone: 'warn', icon: 'warning', word: 'Avoided' },
  split: STATES.out_of_service,
  failed_over: { tone: 'bad', icon: 'reserve', word: 'Failed over' },
  on_reserve: { tone: 'warn', icon: 'reserve', word: 'On reserve' },
  reduced: { tone: 'paused', icon: 'paused', word: 'Reduced' },
  ok: { tone: 'good', icon: 'up', word: 'OK' },
};

/** @param {Instance} instance */
export function stateOf({ status, lease, override }) {
  if (status === 'OUT_OF_SERVICE' && override?.value === status) return 'drained';
  return status === 'UP' && lease.state !== 'ok' ? lease.state : status.toLowerCase();
}

/** Whether callers get the instance although its check times out. @param {Instance} instance */
export const doesNotRespond = (instance) =>
  stateOf(instance) === 'late' && Boolean(instance.check) && instance.check?.kind !== 'ttl';

/** @param {Instance} instance */
export function lookOf(instance) {
  if (doesNotRespond(instance)) return STATES.not_responding;
  if (instance.why.some(({ cause }) => cause === 'idle_reserve')) return STATES.idle_reserve;
  return STATES[stateOf(instance)] ?? STATES.unknown;
}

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
  const silent = Math.min(counts.not_responding ?? 0, late);
  const idle = Math.min(counts.reserves?.idle ?? 0, OUT_OF_SERVICE - drained);
  return { up: UP - late - preserved, late: late - silent, not_responding: silent, preserved, down: DOWN,
    unknown: UNKNOWN, starting: STARTING, drained, out_of_service: OUT_OF_SERVICE - drained - idle,
    idle_reserve: idle };
}

/** How long callers get an instance whose check times out while its service fails open.
 * @param {Instance} instance with its evidence @param {import('../lib/documents.js').OwnNode} own */
export function patienceSentence({ check, lease, why }, own) {
  if (lease.evidence !== 'service_short') return lease.evidence === 'port_open' && ' Its port is open.';
  const limit = Number(own.config?.['self_preservation.preserve_max_infrastructure_s']?.value);
  const end = Date.parse(why.find(({ cause }) => cause === 'late')?.since ?? '') + limit * 1000;
  return check && end > now()
    ? [' Because too few other instances work, it stays UP until ', moment(new Date(end).toISOString()), '.']
    : ' It stays UP because too few other instances work.';
}

/** Whether muster-sync has written it, so that it reports the status of its original. @param {string} id */
const isCopy = (id) => id.startsWith('muster-sync.');

/** One for each owner, and at most one without. @param {{override: Override | null}} instance */
export const overridesOf = ({ override }) => override?.drains ?? (override ? [override] : []);

/** Whether a Nacos client has registered it with `enabled=false`, and nobody has put it online.
 * @param {Instance} instance */
export const isDisabled = ({ id, metadata, reported_status: reported, override }) =>
  !isCopy(id) && Object.hasOwn(metadata, 'nacos-name') && reported === 'OUT_OF_SERVICE' &&
  !overridesOf({ override }).some(({ value }) => value === 'UP');

/** @param {string} text */
export const quoted = (text) => h('q', null, text);

/** A caller owns its drain by default, under its address or its token's name, which `by` may follow with a remark.
 * @param {string} owner @param {string | null} by */
const isAuthors = (owner, by) => /^([\d.]+|[\da-f]*:[\da-f:.]*)$/.test(owner) || `${by} `.startsWith(`${owner} `);

/** @param {Override} override @param {string | null} since @returns {any[]} */
export function overrideSentence({ value, by, forwarded, reason, until, owner, drains }, since) {
  if (drains) return drains.map((one) => [overrideSentence(one, drains.length === 1 ? since : null), ' ']);
  return [
    value === 'OUT_OF_SERVICE' ? 'Drained' : `Set to ${value}`,
    by && [forwarded ? ' ' : ' by ', h('b', null, by)],
    owner && !isAuthors(owner, by) && ` (owner: ${owner})`,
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
      return ['It is a reserve, which gets calls only while too few preferred instances work.'];
    case 'split':
      return ['The split of its service gives no calls to ',
        instance.metadata.version ? `the version ${instance.metadata.version}.` : 'instances without a version.'];
    case 'check_pending':
      return ['Its check has had no result yet.'];
    case 'suspected':
      return ['It may be dead: a newer instance has its address and port, and the same check. ',
        'If it is dead, deregister it; callers then find none unless another instance is UP. ',
        'If it still runs, register it again.'];
    case 'late':
      if (instance.check) return [since ? 'Its check has timed out' : 'Its check times out', from, '.', called];
      return ['Its heartbeat is overdue', from, ` at ${node}, which expects one every ${interval}.`, called];
    case 'preserved':
      return ['It has been preserved', from,
        '. Its lease ran out, but it stays listed, since the network may be at fault. ',
        `It last renewed at ${node}.`, called];
    default:
      return [cause, from, '.'];
  }
}

/** The lease of an unreachable instance is late too, which tells nothing more.
 * @param {Instance} instance @returns {Why[]} */
export const causesOf = ({ why, unreachable }) => why.filter(({ cause }) => !(unreachable && cause === 'late'));

/** @param {Instance} instance @param {import('../lib/documents.js').ServiceState} [service] if the page says since
 *   when that is out. A check's first timeout is a little earlier, and a second time would only confuse. */
export const whySentences = (instance, service) => causesOf(instance).map((why, index) => {
  const isTimed = service?.state === 'not_responding' && why.cause === 'late';
  return [index > 0 && ' ', whySentence(instance, isTimed ? { ...why, since: null } : why)];
});

/** "2 down, 1 drained", or "" if all is well. @param {States} states */
export const troubleText = (states) => Object.keys(STATES).filter((state) => state !== 'up' && states[state] > 0)
  .map((state) => (state === 'idle_reserve' ? count(states[state], 'idle reserve')
    : `${number(states[state])} ${STATES[state].word.toLowerCase()}`)).join(', ');

/** @param {States} states */
export const sizeOf = (states) => Object.values(states).reduce((sum, n) => sum + n, 0);

/** @param {States} states */
export function shareText(states, noun = 'instance') {
  const trouble = troubleText(states);
  return `${number(states.up)} of ${count(sizeOf(states), noun)} up${trouble && `; ${trouble}`}.`;
}

const PIPS_MAX = 20;

/** One pip for each instance, or a bar if there are many. A text beside it must say the same. @param {States} states */
export function gauge(states) {
  const parts = { good: 0, warn: 0, paused: 0, bad: 0, quiet: 0 };
  for (const [state, { tone }] of Object.entries(STATES)) parts[tone] += states[state] ?? 0;
  return h(sizeOf(states) > PIPS_MAX ? 'span.gauge' : 'span.gauge.pips', { 'aria-hidden': 'true' },
    Object.entries(parts).map(([tone, n]) => n > 0 && h(`i.${tone}`, { style: `--count: ${n}` })));
}

/** While its service has a split, the metadata `weight` is a computed one. @param {Instance} instance */
export const ownWeight = ({ share, metadata }) => weightOf(share ? share.own_weight : metadata.weight);

/** The weight that muster's clients use. @param {unknown} text from the metadata */
export function weightOf(text) {
  const weight = /^-?\d+(\.0*)?$/.test(String(text).trim()) ? Number(text) : 100;
  return weight < 0 ? 1 : Math.min(weight, 10_000);
}
