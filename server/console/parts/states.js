// How the states of instances and services look, and the sentences that say why, since when, and who decided.
/** @import {Counts, Instance, Override, ServiceState, Why} from '../lib/documents.js' */
/** @import {Look} from './layout.js' */
import { h } from '../lib/dom.js';
import { count, duration, moment, number, stopped } from '../lib/text.js';

/** @type {Record<string, Look>} by status, cause, or health of a service */
export const LOOKS = {
  UP: { tone: 'good', icon: 'up', word: 'Up' },
  DOWN: { tone: 'bad', icon: 'down', word: 'Down' },
  UNKNOWN: { tone: 'warn', icon: 'warning', word: 'Unknown' },
  STARTING: { tone: 'paused', icon: 'starting', word: 'Starting' },
  check_pending: { tone: 'paused', icon: 'starting', word: 'Starting' },
  OUT_OF_SERVICE: { tone: 'paused', icon: 'paused', word: 'Out of service' },
  drained: { tone: 'paused', icon: 'paused', word: 'Drained' },
  unreachable: { tone: 'bad', icon: 'unreachable', word: 'Unreachable' },
  late: { tone: 'warn', icon: 'late', word: 'Late' },
  check_fails: { tone: 'bad', icon: 'late', word: 'Check fails' },
  suspected: { tone: 'warn', icon: 'warning', word: 'Suspected' },
  preserved: { tone: 'warn', icon: 'preserved', word: 'Preserved' },
  down: { tone: 'bad', icon: 'down', word: 'None up' },
  gone: { tone: 'bad', icon: 'gone', word: 'Gone' },
  ended: { tone: 'bad', icon: 'removed', word: 'Ended' },
  degraded: { tone: 'warn', icon: 'warning', word: 'Degraded' },
  reduced: { tone: 'paused', icon: 'paused', word: 'Reduced' },
  ok: { tone: 'good', icon: 'up', word: 'Healthy' },
};

/** @param {Instance} instance */
export function lookOf(instance) {
  const { status, lease } = instance;
  if (status === 'OUT_OF_SERVICE' && instance.override?.value === status) return LOOKS.drained;
  if (instance.unreachable) return LOOKS.unreachable;
  if (status === 'UP' && instance.why.some(({ cause }) => cause === 'suspected')) return LOOKS.suspected;
  if (instance.check && status === 'UP' && lease.state !== 'ok') return LOOKS.check_fails;
  return (status === 'UP' && lease.state !== 'ok' ? LOOKS[lease.state] : LOOKS[status]) ?? LOOKS.UNKNOWN;
}

/** Whether a Nacos client has registered it with `enabled=false`, and nobody has put it online.
 * @param {Instance} instance */
export const isDisabled = ({ metadata, reported_status: reported, override }) =>
  Object.hasOwn(metadata, 'nacos-name') && reported === 'OUT_OF_SERVICE' && override?.value !== 'UP';

/** @param {string} text */
export const quoted = (text) => h('q', null, text);

/** @param {Override} override @param {string | null} since @returns {any[]} */
export function overrideSentence({ value, by, reason, until, owner, drains }, since) {
  if (drains) return drains.map((one) => [overrideSentence(one, null), ' ']);
  return [
    value === 'OUT_OF_SERVICE' ? 'Drained' : `Set to ${value}`,
    owner && ` for ${owner}`,
    by && [by.startsWith('via ') ? ' ' : ' by ', h('b', null, by)],
    since && [' at ', moment(since)], reason ? [': ', quoted(reason), '. '] : ', without a reason. ',
    until ? ['Ends at ', moment(until), '.'] : 'It has no end.',
  ];
}

/** @param {Instance} instance @param {Why} why */
export function whySentence(instance, { cause, since, by }) {
  const from = since && [' since ', moment(since)];
  const node = by ? `node ${by}` : 'its home node';
  const interval = duration(instance.lease.interval_s * 1000);
  if (instance.override && (cause === 'drained' || cause === 'overridden')) {
    return overrideSentence(instance.override, since);
  }
  switch (cause) {
    case 'reported':
      if (isDisabled(instance)) return ['It is registered through Nacos as disabled', from, '.'];
      return [`The instance itself reports ${instance.reported_status}`, from, '.'];
    case 'unreachable':
      return ['Unreachable', from, by ? `, found by ${node}: ` : ': ',
        stopped(instance.unreachable?.reason ?? 'no reason given')];
    case 'check_pending':
      return ['Its check has had no result yet.'];
    case 'suspected':
      return ['It may be dead: a newer instance has its address and port, and the same check. ',
        'If it is dead, deregister it. If it still runs, register it again.'];
    case 'late':
      if (instance.check) return ['Its check fails: it has had no response', from, '.'];
      return ['Its heartbeat is overdue', from, ` at ${node}, which expects one every ${interval}.`];
    case 'preserved':
      return ['Preserved', from, '. Its lease ran out, but it stays listed, since the network may be at fault. ',
        `It last renewed at ${node}.`];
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

/** "2 unreachable, 1 drained", or "" if all is well. @param {Counts} counts */
export function troubleText({ statuses, unreachable, late, preserved, drained }) {
  const { DOWN = 0, UNKNOWN = 0, STARTING = 0, OUT_OF_SERVICE = 0 } = statuses;
  // The counts overlap: an unreachable instance is also DOWN and late, and a drained one may report DOWN.
  const parts = {
    unreachable, down: DOWN - unreachable, unknown: UNKNOWN, late: late - unreachable, preserved, drained,
    'out of service': OUT_OF_SERVICE - drained, starting: STARTING,
  };
  return Object.entries(parts).filter(([, n]) => n > 0).map(([word, n]) => `${number(n)} ${word}`).join(', ');
}

/** @param {Counts} counts */
export function shareText(counts) {
  const trouble = troubleText(counts);
  return `${number(upOf(counts))} of ${count(counts.instances, 'instance')} UP${trouble && `; ${trouble}`}.`;
}

/** @param {ServiceState} service */
export function serviceSentence(service) {
  const end = service.health === 'ended' ? 'was deregistered' : 'left';
  return service.gone_since ? [`Its last instance ${end} at `, moment(service.gone_since), '.'] : shareText(service);
}

const PIPS_MAX = 20;

/** One pip for each instance, or a bar if there are many. A text beside it must say the same. @param {Counts} counts */
export function gauge(counts) {
  const { UP = 0, STARTING = 0, OUT_OF_SERVICE = 0 } = counts.statuses;
  const doubtful = Math.max(0, Math.min(UP, counts.late + counts.preserved - counts.unreachable));
  const paused = STARTING + OUT_OF_SERVICE;
  const parts = { good: UP - doubtful, warn: doubtful, paused, bad: counts.instances - UP - paused };
  return h(counts.instances > PIPS_MAX ? 'span.gauge' : 'span.gauge.pips', { 'aria-hidden': 'true' },
    Object.entries(parts).map(([tone, n]) => n > 0 && h(`i.${tone}`, { style: `--count: ${n}` })));
}

/** The weight that muster's clients use. @param {unknown} text from the metadata */
export function weightOf(text) {
  const weight = /^-?\d+(\.0*)?$/.test(String(text).trim()) ? Number(text) : 100;
  return weight < 0 ? 1 : Math.min(weight, 10_000);
}
