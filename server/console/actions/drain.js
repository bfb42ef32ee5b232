// Drains instances, or a host.
/** @import {Child} from '../lib/dom.js' */
/** @import {Losses} from './losses.js' */
/** @import {Found, Target, Targets} from './targets.js' */
import { instancePath, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { mayAll, session } from '../lib/session.js';
import { count } from '../lib/text.js';
import { callout } from '../parts/layout.js';
import { overridesOf } from '../parts/states.js';
import { sendAll, subjectOf } from './batch.js';
import { field, submitButton } from './dialog.js';
import { hasLosses, lossesOf, lossWarning, NO_LOSSES } from './losses.js';
import { nameList, Question } from './question.js';
import { keyOf, ofHost } from './targets.js';

const NEW_IDS = 'This also covers instances that register on the host later, until the end or for a day. ';
const OLD_IDS = 'This covers the instances that are on the host now, but none with a new id. ';
const REASON_LENGTH_MAX = 250;
const ENDS = [['900', 'In 15 minutes'], ['3600', 'In 1 hour'], ['14400', 'In 4 hours'], ['43200', 'In 12 hours'],
  ['86400', 'In 1 day'], ['604800', 'In 1 week'], ['', 'When somebody ends it']];

/** @typedef {{reason: string, owner: string, end: string, replace: boolean}} Input */

/** @param {Input} input */
function checkInput({ reason, owner }) {
  if (!reason.trim()) throw new Error('Give a reason, so that others know why the drain is there.');
  if (reason.length > REASON_LENGTH_MAX) throw new Error(`A reason can have ${REASON_LENGTH_MAX} characters.`);
  if (!/^[\w.:@/-]{0,64}$/.test(owner)) throw new Error('An owner can have 64 letters, digits and . _ - : / @');
}

/** @param {number} size @param {Input} input @param {() => void} repaint */
function keptOutNotice(size, input, repaint) {
  const onchange = () => {
    input.replace = !input.replace;
    repaint();
  };
  return callout('paused',
    h('p', null, `Already drained by ${input.owner || 'you'}: ${count(size, 'instance')}. `,
      input.replace ? 'This drain replaces that.' : 'That stays as it is.'),
    h('label.confirm', null, h('input', { type: 'checkbox', checked: input.replace, onchange }), 'Replace that too'));
}

/** What the roles keep out of an action. @param {Target[]} forbidden @param {string} [host] @returns {Child} */
export function leftOutNotice(forbidden, host) {
  const mayBeBlind = Boolean(host) && !mayAll('read');
  return (forbidden.length > 0 || mayBeBlind) && h('div', { key: 'left out' }, callout('warn',
    forbidden.length > 0 && [
      h('p', null, `Left out: ${count(forbidden.length, 'instance')} that your token may not change.`),
      nameList('Left out', forbidden.map(instanceText))],
    mayBeBlind && h('p', null, 'The host may also have instances of services that your token may not read.')));
}

/** The query for the drain that covers a host's new instances. @param {string} host @param {Target[]} instances */
export const hostQuery = (host, instances) => new URLSearchParams([['host', host],
  ...[...new Set(instances.flatMap(({ address }) => address ?? []))].map((address) => ['address', address])]);

/** It also covers the absent instances among the targets, which another procedure is replacing just now.
 * @param {Targets} targets @param {string} [remark] @param {string} [host] */
export function drain(targets, remark, host) {
  /** @type {Input} */
  const input = { reason: '', owner: '', end: '3600', replace: false };
  /** @param {'reason' | 'owner' | 'end'} name */
  const bound = (name) => ({
    name,
    value: input[name],
    oninput(/** @type {any} */ event) {
      input[name] = event.target.value;
      if (name === 'owner') dialog.repaint();
    },
  });
  const owner = () => input.owner || (host ? session.who?.host_drain_owner : session.who?.drain_owner);
  /** A new drain would replace that one, and bring calls back when it ends. @param {Target} target */
  const hasOwnDrain = (target) => overridesOf(target).some((one) => one.owner === owner());
  /** @param {Found | undefined} found */
  const allOf = (found) => (found ? [...found.instances, ...found.absent] : []);
  /** @param {Found | undefined} found */
  const chosenOf = (found) => allOf(found).filter((one) => input.replace || !hasOwnDrain(one));

  /** @param {Found} found */
  const drainAll = async (found) => {
    const body = { reason: input.reason.trim(), ttl_s: Number(input.end) || null, owner: owner() };
    const send = (/** @type {Target} */ key) => write('PUT', `${instancePath(key)}/drain`, body);
    const covers = host && mayAll('operate') && found.instances.some(({ address }) => address);
    const coverHost = covers ? () => write('PUT', `hosts/drain?${hostQuery(host, found.instances)}`, body) : undefined;
    if (chosenOf(found).length > 0) await sendAll(dialog, chosenOf(found), send, 'Drained', coverHost);
  };
  /** @param {Found | undefined} found */
  const titleOf = (found) => {
    const chosen = chosenOf(found);
    if (chosen.length > 0) return `Drain ${subjectOf(chosen)}${host ? ` on host ${host}` : ''}`;
    if (allOf(found).length > 0) return `${host ? `Host ${host}` : 'This'} is drained already`;
    return host ? `Drain host ${host}` : 'Drain';
  };
  /** @type {Question<Found & {losses: Losses}>} */
  const dialog = new Question({
    async look() {
      const found = await targets();
      return { ...found, losses: await lossesOf(found) };
    },
    terms: (found) => [allOf(found).map((one) => [keyOf(one), hasOwnDrain(one)]), found.losses],
    form(found) {
      const [chosen, losses] = [chosenOf(found), found?.losses ?? NO_LOSSES];
      const again = allOf(found).filter(hasOwnDrain).length;
      const isEmpty = found && allOf(found).length + found.forbidden.length === 0;
      return {
        title: titleOf(found),
        body: [
          h('p.why', null, 'Callers stop using a drained instance, but its process runs on. ', remark),
          chosen.length > 1 && nameList('Instances', chosen.map(instanceText)),
          isEmpty && callout('warn', 'The instances are no longer registered.'),
          found && leftOutNotice(found.forbidden, host),
          h('div.warning', null, again > 0 && keptOutNotice(again, input, () => dialog.repaint())),
          field('Reason', h('input', { ...bound('reason'), 'aria-required': 'true', autofocus: true })),
          field('Ends', h('select', bound('end'), ENDS.map(([value, text]) => h('option', { value }, text)))),
          field('Owner, if not you', h('input', { ...bound('owner'), autocapitalize: 'off' })),
          lossWarning(losses, 'drains', 'Drain anyway'),
        ],
        buttons: (!found || chosen.length > 0) &&
          submitButton('Drain', { class: hasLosses(losses) && 'danger', key: 'drain' }),
        submit() {
          checkInput(input);
          return dialog.ifUnchanged(drainAll);
        },
      };
    },
  });
  dialog.show();
}

/** @param {string} host */
export const drainHost = (host, remark = '') =>
  drain(ofHost(host), (mayAll('operate') ? NEW_IDS : OLD_IDS) + remark, host);
