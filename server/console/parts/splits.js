// The shares of a service's versions. client/cli/split/words.hpp has the same words.
/** @import {Split, SplitGroup} from '../lib/documents.js' */
/** @import {Item, Look} from './layout.js' */
import { endSplitButton } from '../actions/split.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { serviceHref } from '../lib/place.js';
import { ago, count, number } from '../lib/text.js';
import { badge, card, cell, items, link, note, table } from './layout.js';

const SPLIT_ROWS = 6;

/** @type {Record<string, Look>} */
const VERDICTS = {
  pending: { tone: 'paused', icon: 'late', word: 'Pending' },
  passed: { tone: 'good', icon: 'up', word: 'Passed' },
  failing: { tone: 'bad', icon: 'warning', word: 'Failing' },
  taken_back: { tone: 'warn', icon: 'removed', word: 'Taken back' },
};

/** @param {string} verdict @returns {Look} */
const lookOfVerdict = (verdict) => VERDICTS[verdict] ?? { tone: 'quiet', icon: 'info', word: verdict };

/** @param {Split} split */
export const hasFailed = ({ versions }) =>
  versions.some(({ verdict, instances }) => instances > 0 && (verdict === 'failing' || verdict === 'taken_back'));

/** "2.0 gets 5% (pending), the others 95%." @param {Split} split */
function sharesSentence({ versions }) {
  const groups = versions.filter(({ version, instances }) => version !== null || instances > 0);
  return `${groups.map(({ version, share, present_share: present, verdict }, index) => [
    version ?? 'the others', index === 0 && 'gets', `${present}%`, present !== share && `instead of ${share}%`,
    verdict && `(${lookOfVerdict(verdict).word.toLowerCase()})`,
  ].filter(Boolean).join(' ')).join(', ')}.`;
}

/** @param {Split} split */
const originSentence = ({ since, by, guard }) =>
  ['Set ', ago(since), by && [' by ', h('b', null, by)], guard ? ', with the guard.' : '.'];

/** @param {SplitGroup} group */
const groupRow = ({ version, share, present_share: present, up, instances, calls, failures, verdict }) =>
  h('tr', { key: JSON.stringify(version) },
    h('td.subject', null, h('p.lead', null, version ?? '(others)')),
    cell('Share', `${share}%`), cell('Now', `${present}%`), cell('Up', `${number(up)} of ${number(instances)}`),
    cell('Calls', number(calls)), cell('Failed', number(failures)),
    cell('Verdict', verdict && badge(lookOfVerdict(verdict))));

/** For the page of its service. @param {Split} split */
export const splitCard = (split) => card('Split', [originSentence(split), ' ', endSplitButton(split)],
  table('split', ['Version', 'Share', 'Now', 'Up', 'Calls', 'Failed', 'Verdict'], split.versions.map(groupRow)),
  split.notes.length > 0 && note(split.notes.join(' ')));

/** @param {Split} split @returns {Item} */
const splitItem = (split) => ({
  key: split.service,
  tone: hasFailed(split) ? 'warn' : 'quiet',
  icon: hasFailed(split) ? 'warning' : 'changed',
  title: [link(serviceHref(split.service), serviceText(split.service)), ' is split'],
  text: [sharesSentence(split), ' ', originSentence(split), split.notes.map((text) => ` ${text}`)],
});

/** For the overview. Those with a version that has failed come first. @param {Split[]} splits */
export function splitsCard(splits) {
  const shown = splits.toSorted((a, b) => Number(hasFailed(b)) - Number(hasFailed(a))).slice(0, SPLIT_ROWS);
  const more = splits.length - shown.length;
  return shown.length > 0 && card('Splits', count(splits.length, 'service'), items(shown.map(splitItem)),
    more > 0 && h('p.more', null, `${number(more)} more; `, h('code', null, 'muster split'), ' lists all.'));
}
