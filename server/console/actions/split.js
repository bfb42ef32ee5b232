// Sets and ends the split of a service.
/** @import {InstancePage, Split, SplitGroup} from '../lib/documents.js' */
import { ApiError, orNull, read, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { may } from '../lib/session.js';
import { button, callout } from '../parts/layout.js';
import { announce, field, submitButton } from './dialog.js';
import { hurdle, Question } from './question.js';

const OFFERED_MAX = 16; // versions that get a field although the split does not name them

/** @param {string} service */
const splitPath = (service) => `services/${encodeURIComponent(service)}/split`;

/** @param {string} service @returns {Promise<Split | null>} */
const readSplit = (service) => read(splitPath(service)).catch(orNull(404));

/** A version that the guard has taken back must not return because somebody changes another.
 * @param {SplitGroup} group */
const shareInForce = ({ share, verdict }) => (verdict === 'taken_back' ? 0 : share);

/** @param {Split | null} split @returns {[string, number][]} */
const sharesOf = (split) =>
  (split?.versions ?? []).flatMap((group) => (group.version === null ? [] : [[group.version, shareInForce(group)]]));

/** @param {Split | null} split */
const termsOf = (split) => split && [split.guard, sharesOf(split)];

/** @param {string} service */
async function loadVersions(service) {
  /** @type {[Split | null, InstancePage]} */
  const [split, { instances }] = await Promise.all([readSplit(service), read('instances', { service, limit: 1000 })]);
  const running = [...new Set(instances.map(({ metadata }) => metadata.version).filter(Boolean))];
  const versions = new Set([...sharesOf(split).map(([version]) => version), ...running.slice(0, OFFERED_MAX)]);
  return { split, versions: [...versions].sort((a, b) => a.localeCompare(b, 'en', { numeric: true })) };
}

/** The node judges the number. @param {string} version @param {string} text */
function typedShare(version, text) {
  const [, number] = /^(\d+\.?\d*|\.\d+) *%?$/.exec(text.trim()) ?? [];
  if (!number) throw new Error(`The share of ${version} must be a percentage, such as 5 or 0.5.`);
  return Number(number);
}

/** @param {string} service */
function setSplit(service) {
  const name = serviceText(service);
  /** @typedef {Awaited<ReturnType<typeof loadVersions>>} State */
  /** @type {{terms: string, shares: Map<string, string>, version: string, share: string, guard: boolean}} */
  let typed = { terms: '', shares: new Map(), version: '', share: '', guard: false };
  let leavesNoCalls = false; // as the node has said of what is typed now

  /** The fields start anew when the split has changed. @param {State} state */
  const follow = ({ split }) => {
    const terms = JSON.stringify(termsOf(split));
    if (terms === typed.terms) return;
    const shares = new Map(sharesOf(split).map(([version, share]) => [version, String(share)]));
    typed = { terms, shares, version: '', share: '', guard: split?.guard ?? false };
    leavesNoCalls = false;
  };
  const wantedShares = () => {
    const entries = [...typed.shares].filter(([, text]) => text.trim());
    const version = typed.version.trim();
    if (!version && typed.share.trim()) throw new Error('The share of another version needs that version.');
    if (entries.some(([one]) => one === version)) throw new Error(`The version ${version} has two shares.`);
    if (version) entries.push([version, typed.share]);
    if (entries.length === 0) throw new Error('Give at least one version a share.');
    return Object.fromEntries(entries.map(([one, text]) => [one, typedShare(one, text)]));
  };
  const submit = () => {
    const shares = wantedShares();
    // A rollback or a switch leaves the guard nothing to compare, and must not fail for the tick of the canary before.
    const guard = typed.guard && Object.values(shares).some((share) => share > 0 && share < 100);
    const body = { shares, guard, force: leavesNoCalls };
    return dialog.ifUnchanged(async () => {
      try {
        await write('PUT', splitPath(service), body);
      } catch (error) {
        leavesNoCalls = error instanceof ApiError && error.problem === 'no-calls-left';
        if (leavesNoCalls) return;
        throw error;
      }
      dialog.close();
      announce(`Set the split of ${name}.`);
    });
  };
  /** @param {(input: HTMLInputElement) => unknown} take */
  const listener = (take) => (/** @type {any} */ event) => {
    take(event.target);
    leavesNoCalls = false;
    dialog.repaint();
  };
  const setGuard = listener((box) => (typed.guard = box.checked));
  /** @param {string} label @param {string} value @param {(text: string) => unknown} take */
  const textField = (label, value, take) =>
    field(label, h('input', { autocomplete: 'off', value, oninput: listener((input) => take(input.value)) }));
  /** @param {State} state */
  const fields = (state) => {
    follow(state);
    return [
      h('p.why', null, 'A share is a percentage of the calls. The versions without one share the rest. ',
        'A share of 0 takes a version out of service, also its instances that start later.'),
      h('div.shares', null, state.versions.map((version) =>
        textField(`Share of ${version}`, typed.shares.get(version) ?? '', (text) => typed.shares.set(version, text)))),
      h('div.shares', { key: 'another' },
        textField('Another version', typed.version, (text) => (typed.version = text)),
        textField('Its share', typed.share, (text) => (typed.share = text))),
      h('label.confirm', { key: typed.terms },
        h('input', { type: 'checkbox', checked: typed.guard, onchange: setGuard }),
        'Guard: take back a version whose calls fail more often'),
      callout('quiet', 'Callers that ignore weights follow only a share of 0.'),
      h('div.warning', { role: 'alert' }, leavesNoCalls && hurdle('Set it all the same', 'force',
        h('p', null, h('b', null, 'No instance that is UP would get calls,'), ' so nothing was changed.'))),
    ];
  };
  /** @type {Question<State>} */
  const dialog = new Question({
    look: () => loadVersions(service),
    terms: ({ split }) => termsOf(split),
    form: (state) =>
      ({ title: `Split ${name}`, body: state && fields(state), buttons: state && submitButton('Set split'), submit }),
  });
  dialog.show();
}

/** @param {Split} known */
function endSplit(known) {
  const name = serviceText(known.service);
  const end = async () => {
    await write('DELETE', splitPath(known.service));
    dialog.close();
    announce(`Ended the split of ${name}.`);
  };
  /** @param {Split | null} [split] */
  const returning = (split) => (split?.versions ?? []).filter((group) => shareInForce(group) === 0 && group.up > 0)
    .map(({ version }) => version ?? 'the others').join(', ');
  /** @type {Question<Split | null>} */
  const dialog = new Question({
    known,
    look: () => readSplit(known.service),
    terms: (split) => [termsOf(split), returning(split)],
    form: (split) => ({
      title: `End the split of ${name}`,
      body: [h('p.why', null, split ? 'All instances then get calls by their own weights.' : 'It has ended.'),
        returning(split) && callout('warn', 'These versions still run, and get calls again: ',
          h('b', null, returning(split)), '.')],
      buttons: split && submitButton('End split'),
      submit: () => dialog.ifUnchanged(end),
    }),
  });
  dialog.show();
}

/** @param {string} service */
export const splitButton = (service) =>
  may('operate', service) && button('Split…', () => setSplit(service), { key: 'split' });

/** @param {Split} split */
export const endSplitButton = (split) =>
  may('operate', split.service) && button('End split…', () => endSplit(split), { class: 'small' });
