// Drains instances, and ends drains. Each instance is one request.
/** @import {Instance, Key, Override, Overrides} from '../lib/documents.js' */
/** @import {Attributes} from '../lib/dom.js' */
/** @import {Found, Targets} from './targets.js' */
import { instancePath, messageOf, read, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText, serviceText } from '../lib/names.js';
import { may, mayAll, session } from '../lib/session.js';
import { count, number } from '../lib/text.js';
import { button, callout } from '../parts/layout.js';
import { announce, Dialog, field, submitButton } from './dialog.js';
import { emptiedServices, keyOf, matching, picked, whatCallersFind } from './targets.js';

const AT_ONCE = 4; // a browser has six connections to a host, and the page goes on polling
const NAMES_SHOWN = 6;
const NEW_IDS = 'This also covers instances that register on the host later, until the end or for a day. ';
const OLD_IDS = 'This covers the instances that are on the host now, but none with a new id. ';
const ALL = '*'; // no owner can have this name
const OWNER_RULES = { pattern: '[\\w.:@\\/\\-]*', maxlength: 64, title: 'Letters, digits, and . _ - : / @' };
const ENDS = [['900', 'In 15 minutes'], ['3600', 'In 1 hour'], ['14400', 'In 4 hours'], ['43200', 'In 12 hours'],
  ['86400', 'In 1 day'], ['604800', 'In 1 week'], ['', 'When somebody ends it']];

/** @param {Key[]} keys */
const subjectOf = (keys) => (keys.length === 1 ? instanceText(keys[0]) : count(keys.length, 'instance'));

/** One for each owner, and at most one without. @param {{override: Override | null}} instance */
const drainsOf = ({ override }) => override?.drains ?? (override ? [override] : []);
/** @param {Instance} instance */
const isDrained = ({ override }) => override?.value === 'OUT_OF_SERVICE';
/** A new drain would replace the user's own, and bring calls back when it ends. @param {Instance} instance */
const hasOwnDrain = (instance) => drainsOf(instance).some(({ owner }) => owner === session.who?.drain_owner);

/** @param {string[]} names */
function someOf(names) {
  const more = names.length - NAMES_SHOWN;
  return [...names.slice(0, NAMES_SHOWN), ...(more > 0 ? [`and ${number(more)} more`] : [])];
}

/** @param {Key[]} keys */
const nameList = (keys) => h('ul.names', null, someOf(keys.map(instanceText)).map((name) => h('li', null, name)));

/**
 * Sends the requests, while the dialog shows the progress. Closing it stops them. If some fail, it stays open, lists
 * them, and offers to repeat them.
 * @param {Dialog} dialog @param {Key[]} keys @param {(key: Key) => Promise<unknown>} send @param {string} verb
 * @param {() => Promise<unknown>} [finish] runs when all have succeeded
 */
async function sendAll(dialog, keys, send, verb, finish) {
  const waiting = [...keys];
  /** @type {{key: Key, error: string}[]} */
  const failures = [];
  let done = 0;
  let running = true;
  const result = () => `${verb} ${number(done)} of ${count(keys.length, 'instance')}`;
  dialog.form = () => ({
    title: result(),
    leave: running ? 'Stop' : 'Close',
    body: [
      h('progress', { max: keys.length, value: done + failures.length, 'aria-label': 'Progress' }),
      failures.length > 0 && [
        h('div', { role: 'alert' }, callout('bad', h('b', null, `${number(failures.length)} failed.`))),
        h('ul.failures', { tabindex: 0, 'aria-label': 'Failures' }, failures.map(({ key, error }) =>
          h('li', null, h('p.lead', null, instanceText(key)), h('p.why', null, error)))),
      ],
    ],
    buttons: !running && submitButton('Try these again'),
    submit: () => sendAll(dialog, failures.map(({ key }) => key), send, verb, finish),
  });
  const work = async () => {
    for (let key; dialog.open && (key = waiting.shift());) {
      const sent = key;
      await send(sent).then(() => ++done, (error) => failures.push({ key: sent, error: messageOf(error) }));
      dialog.repaint();
    }
  };
  dialog.repaint();
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  running = false;
  if (failures.length > 0 && dialog.open) return session.refresh();
  if (done === keys.length) await finish?.();
  dialog.close();
  announce(done === keys.length ? `${verb} ${subjectOf(keys)}.` : `Stopped. ${result()}.`);
}

/** @param {Found} found */
function lastUpWarning(found) {
  const services = emptiedServices(found);
  return callout('bad',
    h('p', null, h('b', null, `This drains the last UP instance of ${someOf(services.map(serviceText)).join(', ')}.`),
      ` Callers will find ${whatCallersFind(found)}.`),
    h('label.confirm', { key: services.join('/') }, h('input', { type: 'checkbox', required: true }), 'Drain anyway'));
}

/** @param {number} size @param {{replace: boolean}} input @param {() => void} repaint */
function keptOutNotice(size, input, repaint) {
  const onchange = () => {
    input.replace = !input.replace;
    repaint();
  };
  return callout('paused',
    h('p', null, `Already drained by you: ${count(size, 'instance')}. `,
      input.replace ? 'This drain replaces that.' : 'That stays as it is.'),
    h('label.confirm', null, h('input', { type: 'checkbox', checked: input.replace, onchange }), 'Replace that too'));
}

/** @param {string} host @returns {Promise<Drained[]>} */
async function absentOfHost(host) {
  /** @type {Overrides} */
  const { overrides } = await read('overrides', { host });
  return overrides.filter(({ address, value }) => address && value === 'OUT_OF_SERVICE')
    .map((one) => ({ ...one, override: one }));
}

/** The query for the drain that covers a host's new instances. @param {string} host @param {Instance[]} instances */
const hostQuery = (host, instances) => new URLSearchParams([['host', host],
  ...[...new Set(instances.flatMap(({ address }) => address ?? []))].map((address) => ['address', address])]);

/** The drain of a `host` also covers its absent instances, which another procedure is replacing just now.
 * @param {Targets} targets @param {string} [remark] @param {string} [host] */
export function drain(targets, remark, host) {
  /** @type {Found | null} */
  let found = null;
  const input = { reason: '', owner: '', end: '3600', replace: false };
  /** @param {'reason' | 'owner' | 'end'} name */
  const bound = (name) =>
    ({ name, value: input[name], oninput: (/** @type {any} */ e) => (input[name] = e.target.value) });
  /** Whether the drain is added to the user's earlier drains of single instances. */
  const isSeparate = () => Boolean(input.owner || host);
  const typeOwner = (/** @type {any} */ e) => {
    input.owner = e.target.value;
    dialog.repaint();
  };

  const submit = async () => {
    const before = found;
    // The dialog may have been open for long. It never drains an instance that it has not counted.
    const agreed = new Set(before?.instances.map(keyOf));
    const { instances, ...ofServices } = await targets();
    found = { instances: before ? instances.filter((one) => agreed.has(keyOf(one))) : instances, ...ofServices };
    const warned = before ? emptiedServices(before) : [];
    if (!before || !found.instances.length || emptiedServices(found).some((name) => !warned.includes(name))) return;
    const owner = input.owner || (host ? session.who?.host_drain_owner : undefined);
    const body = { reason: input.reason.trim(), ttl_s: Number(input.end) || null, owner };
    const spared = new Set(input.replace || isSeparate() ? [] : instances.filter(hasOwnDrain).map(keyOf));
    // Also those that have left meanwhile, so that none is skipped in silence.
    const away = host ? (await absentOfHost(host)).filter((one) => !agreed.has(keyOf(one))) : [];
    const keys = [...before.instances.filter((one) => !spared.has(keyOf(one))), ...away];
    const send = (/** @type {Key} */ key) => write('PUT', `${instancePath(key)}/drain`, body);
    const covers = host && mayAll('operate') && before.instances.some(({ address }) => address);
    const coverHost = covers ? () => write('PUT', `hosts/drain?${hostQuery(host, before.instances)}`, body) : undefined;
    if (keys.length > 0) await sendAll(dialog, keys, send, 'Drained', coverHost);
  };
  /** @type {Dialog} */
  const dialog = new Dialog(() => {
    const all = found?.instances ?? [];
    const instances = all.filter((one) => input.replace || isSeparate() || !hasOwnDrain(one));
    const emptied = found ? emptiedServices(found) : [];
    const again = isSeparate() ? 0 : all.filter(hasOwnDrain).length;
    return {
      title: found ? `Drain ${subjectOf(instances)}` : 'Drain',
      body: [
        h('p.why', null, 'Callers stop using a drained instance, but its process runs on. ', remark),
        !found && dialog.busy && h('progress', { 'aria-label': 'Finding the instances' }),
        instances.length > 1 && nameList(instances),
        found && !all.length && callout('warn', 'The instances are no longer registered.'),
        h('div.warning', null, again > 0 && keptOutNotice(again, input, () => dialog.repaint())),
        field('Reason',
          h('input', { ...bound('reason'), required: true, pattern: '.*\\S.*', maxlength: 250, autofocus: true })),
        field('Ends', h('select', bound('end'), ENDS.map(([value, text]) => h('option', { value }, text)))),
        field('Owner, if not you', h('input', { ...bound('owner'), ...OWNER_RULES, oninput: typeOwner })),
        h('div.warning', { role: 'alert' }, found && emptied.length > 0 && lastUpWarning(found)),
      ],
      buttons: (!found || instances.length > 0) &&
        submitButton('Drain', { class: emptied.length > 0 && 'danger', key: 'drain' }),
      submit,
    };
  });
  dialog.show().run(async () => (found = await targets()));
}

/** @param {string} host */
export const drainHost = (host, remark = '') =>
  drain(matching({ host }), (mayAll('operate') ? NEW_IDS : OLD_IDS) + remark, host);

/** @typedef {Key & {override: Override | null}} Drained */

/** Different reasons suggest that somebody else needs one of the drains. @param {Override[]} drains */
function reasonsWarning(drains) {
  const reasons = [...new Set(drains.map(({ reason }) => `"${reason}"`))];
  return reasons.length > 1 && callout('bad',
    h('p', null, `These drains have different reasons: ${someOf(reasons).join(', ')}.`),
    h('label.confirm', null, h('input', { type: 'checkbox', required: true }), 'End all of them'));
}

/** The user's own drains are chosen at first. Those of another owner need an explicit choice.
 * @param {string[]} owners an empty name stands for an override without one @param {string} [host] */
function firstChoice(owners, host) {
  const own = [session.who?.drain_owner, session.who?.host_drain_owner];
  const first = (host ? own.toReversed() : own).find((name) => name && owners.includes(name));
  return first ?? (owners.some(Boolean) ? '' : ALL);
}

/** @param {() => Promise<Drained[]>} find @param {string} [remark] @param {string} [host] */
function confirmEnd(find, remark, host) {
  /** @type {Drained[] | null} */
  let keys = null;
  /** @type {string[]} */
  let owners = [];
  let owner = '';
  const look = async () => {
    keys = await find();
    owners = [...new Set(keys.flatMap(drainsOf).map((one) => one.owner ?? ''))].sort();
    owner = firstChoice(owners, host);
  };
  const oninput = (/** @type {any} */ e) => {
    owner = e.target.value;
    dialog.repaint();
  };
  const isChosen = (/** @type {Override} */ one) => [ALL, ''].includes(owner) || one.owner === owner;
  const choice = () => (owner === ALL ? 'all=true' : `owner=${encodeURIComponent(owner)}`);
  const send = (/** @type {Key} */ key) => write('DELETE', `${instancePath(key)}/drain?${choice()}`);
  const end = async (/** @type {Drained[]} */ chosen) => {
    if (host && mayAll('operate')) {
      const instances = /** @type {Instance[]} */ (chosen);
      await write('DELETE', `hosts/drain?${hostQuery(host, instances)}&${choice()}`);
    }
    await sendAll(dialog, chosen, send, 'Ended the drain of');
  };
  /** @type {Dialog} */
  const dialog = new Dialog(() => {
    const chosen = keys?.filter((key) => drainsOf(key).some(isChosen));
    const named = owners.filter(Boolean);
    const hasOthers = owners.length > 1 && owner !== ALL;
    const effect = hasOthers ? 'The drains of others stay. ' : 'An instance that reports UP then gets calls again. ';
    const endsOnlyHost = host && chosen?.length === 0 && mayAll('operate');
    if (endsOnlyHost) owner = ALL;
    return {
      title: chosen?.length ? `End the drain of ${subjectOf(chosen)}` : 'End drains',
      body: chosen?.length === 0
        ? h('p.why', null, 'None of these instances is drained. ', endsOnlyHost && 'You can end the drain of new ones.')
        : [h('p.why', null, effect, remark),
          named.length > 0 && field('Owner', h('select', { name: 'owner', value: owner, required: true, oninput },
            !owner && h('option', { value: '' }, 'Choose whose drains to end'),
            named.map((value) => h('option', { value }, value)),
            h('option', { value: ALL }, 'All owners'))),
          chosen && chosen.length > 1 && nameList(chosen),
          chosen && owner && reasonsWarning(chosen.flatMap(drainsOf).filter(isChosen))],
      buttons: (chosen?.length !== 0 || endsOnlyHost) && submitButton('End drain'),
      submit: () => (chosen ? end(chosen) : look()),
    };
  });
  dialog.show().run(look);
}

/** @param {Targets} targets */
export const endDrains = (targets) => confirmEnd(async () => (await targets()).instances.filter(isDrained));

/** Also those of instances that have not returned yet, as after a reboot.
 * @param {string} host @param {string} [remark] */
export const endDrainsOfHost = (host, remark) => confirmEnd(async () => {
  const { instances } = await matching({ host })();
  return [...instances.filter(isDrained), ...await absentOfHost(host)];
}, remark, host);

/** Drains the instance, or ends its drain. @param {Key & {override: Override | null}} instance
 * @param {Attributes} [attributes] */
export function drainButton(instance, attributes) {
  const { override } = instance;
  const text = override ? `End ${override.value === 'OUT_OF_SERVICE' ? 'drain' : 'override'}` : 'Drain';
  const act = () => (override ? confirmEnd(async () => [instance]) : drain(picked([instance])));
  return may('operate', instance.service) &&
    button(text, act, { key: 'drain', 'aria-label': `${text} ${instanceText(instance)}`, ...attributes });
}
