// Ends drains. It ends only those that it has shown, so the drains of others and an override to UP stay.
/** @import {Override} from '../lib/documents.js' */
/** @import {Found, Target, Targets} from './targets.js' */
import { instancePath, orNull, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { mayAll, session } from '../lib/session.js';
import { overridesOf } from '../parts/states.js';
import { sendAll, subjectOf } from './batch.js';
import { field, submitButton } from './dialog.js';
import { hostQuery, leftOutNotice } from './drain.js';
import { hurdle, nameList, Question } from './question.js';
import { keyOf, ofHost } from './targets.js';

const ALL = '*'; // no owner can have this name

/** @param {Target} target */
const drainsOf = (target) => overridesOf(target).filter(({ value }) => value === 'OUT_OF_SERVICE');
/** @param {Target[]} targets */
const drained = (targets) => targets.filter((one) => drainsOf(one).length > 0);
/** @param {Found | undefined} found */
const drainedIn = (found) => drained(found ? [...found.instances, ...found.absent] : []);
/** An empty name stands for a drain without an owner. @param {Found | undefined} found */
const ownersIn = (found) => [...new Set(drainedIn(found).flatMap(drainsOf).map((one) => one.owner ?? ''))].sort();

/** Different reasons suggest that somebody else needs one of the drains. @param {Override[]} drains */
function reasonsWarning(drains) {
  const reasons = [...new Set(drains.map(({ reason }) => `"${reason}"`))].join(', ');
  return drains.some(({ reason }) => reason !== drains[0].reason) &&
    hurdle('End all of them', reasons, h('p', null, `These drains have different reasons: ${reasons}.`));
}

/** The user's own drains are chosen at first. Those of another owner need an explicit choice.
 * @param {string[]} owners @param {string} [host] */
function firstChoice(owners, host) {
  const own = [session.who?.drain_owner, session.who?.host_drain_owner];
  const first = (host ? own.toReversed() : own).find((name) => name && owners.includes(name));
  return first ?? (owners.some(Boolean) ? '' : ALL);
}

/** A 409 says that the drain has ended already, and that those of others stay.
 * @param {string} target a path, and the start of its query @param {string} owner */
const endDrainOf = (target, owner) =>
  write('DELETE', target + (owner === ALL ? 'all=true' : `owner=${encodeURIComponent(owner)}`)).catch(orNull(409));

/** @param {Target} target @param {Override[]} drains */
async function endEach(target, drains) {
  // Nothing but the request for all ends a drain without an owner, such as Consul's maintenance.
  const owners = drains.map(({ owner }) => owner || ALL);
  for (const owner of owners.includes(ALL) ? [ALL] : owners) await endDrainOf(`${instancePath(target)}/drain?`, owner);
}

/** @param {Targets} targets @param {string} [remark] @param {string} [host] */
export function endDrains(targets, remark, host) {
  let selected = '';
  const oninput = (/** @type {any} */ event) => {
    selected = event.target.value;
    dialog.repaint();
  };
  const coversHost = Boolean(host) && mayAll('operate');
  /** Once the dialog has asked about an owner, it never moves on to another by itself. @param {Found} [found] */
  const choose = (found) => {
    const owners = ownersIn(found);
    const first = firstChoice(owners, host);
    const owner = !selected || owners.length === 0 ? first : [ALL, ...owners].includes(selected) ? selected : '';
    /** @param {Target} target */
    const ending = (target) => drainsOf(target).filter((one) => [ALL, '', one.owner].includes(owner));
    return { owners, owner, ending, chosen: drainedIn(found).filter((one) => ending(one).length > 0) };
  };
  /** @param {Found} found */
  const end = async (found) => {
    const { owner, ending, chosen } = choose(found);
    if (host && coversHost) await endDrainOf(`hosts/drain?${hostQuery(host, chosen)}&`, owner);
    await sendAll(dialog, chosen, (one) => endEach(one, ending(one)), 'Ended the drain of');
  };
  /** @type {Question<Found>} */
  const dialog = new Question({
    look: targets,
    terms: (found) => drainedIn(found).map((one) => [keyOf(one), drainsOf(one)]),
    form(found) {
      const { owners, owner, ending, chosen } = choose(found);
      const named = owners.filter(Boolean);
      const hasOthers = owners.length > 1 && owner !== ALL;
      const effect = hasOthers ? 'The drains of others stay. ' : 'An instance that reports UP then gets calls again. ';
      const onHost = host ? ` on host ${host}` : '';
      const leftOut = found && leftOutNotice(drained(found.forbidden), host);
      const row = (/** @type {Target} */ one) => [instanceText(one),
        h('span.port', null, ending(one).map(({ by, reason }) => ` · ${[by, reason].filter(Boolean).join(': ')}`))];
      return {
        title: chosen.length > 0 ? `End the drain of ${subjectOf(chosen)}${onHost}` : `End drains${onHost}`,
        body: found && chosen.length === 0
          ? [h('p.why', null, 'There is no drain that you can end. ',
            coversHost && 'If new instances of the host are drained, you can end that.'), leftOut]
          : [h('p.why', null, effect, remark),
            named.length > 0 && field('Owner', h('select', { name: 'owner', value: owner, required: true, oninput },
              !owner && h('option', { value: '' }, 'Choose whose drains to end'),
              named.map((value) => h('option', { value }, value)),
              h('option', { value: ALL }, 'All owners'))),
            found && nameList('Drains', chosen.map(row)),
            leftOut,
            owner && reasonsWarning(chosen.flatMap(ending))],
        buttons: (!found || chosen.length > 0 || coversHost) && submitButton('End drain'),
        submit() {
          if (owners.some(Boolean)) selected = owner;
          return dialog.ifUnchanged(end);
        },
      };
    },
  });
  dialog.show();
}

/** @param {string} host @param {string} [remark] */
export const endDrainsOfHost = (host, remark) => endDrains(ofHost(host), remark, host);
