// Lists episodes, and says how far they reach back.
/** @import {Tone} from '../parts/layout.js' */
/** @import {History, Line} from './load.js' */
import { h } from '../lib/dom.js';
import { changed, here, href } from '../lib/place.js';
import { session } from '../lib/session.js';
import { clock, count, now, stopped } from '../lib/text.js';
import { UNREADABLE } from '../parts/events.js';
import { icon } from '../parts/icons.js';
import { link, note, outsideLink } from '../parts/layout.js';
import { credible } from './gaps.js';
import { RANGES } from './load.js';

const GAPS = 3;
const OTHER_NODES = 2;
const MARGIN_MIN_MS = 60_000; // around an episode, where a link leads to its strips
/** Other texts begin with a name, which keeps its case. */
const FIRST_WORD = /^(?:it|all|back|version|(?:its|the) own|(?:crashing|failing) since) /;

/** @type {Record<string, [Tone, string]>} tone and icon of the kinds that are not routine */
const KINDS = {
  outage: ['bad', 'down'], failover: ['bad', 'reserve'], failback: ['good', 'up'],
  flapping: ['bad', 'changed'], crashed: ['bad', 'unreachable'], down: ['bad', 'down'], lost: ['bad', 'gone'],
  'failures on host': ['bad', 'host'], late: ['warn', 'late'], 'preservation began': ['warn', 'preserved'],
  'node lost': ['warn', 'unreachable'], 'node shut down': ['paused', 'gone'], 'rolling restart': ['paused', 'changed'],
  'node restarted': ['warn', 'changed'], removed: ['quiet', 'removed'], restore: ['warn', 'changed'],
  stopped: ['quiet', 'removed'],
  deployment: ['paused', 'starting'], 'registered anew': ['paused', 'starting'], drained: ['paused', 'paused'],
};

/** @param {string} text */
const capitalized = (text) => text[0].toUpperCase() + text.slice(1);

/** Whether it is an outage, or a failover that needs attention. @param {Line} line */
const isOutage = (line) => line.problem && 'open' in line;

/** @param {Line} line @param {string} range */
function entry(line, range) {
  const { kind, subject, text, service, host, problem, broken, open: lasts } = line;
  const [from, until] = [Date.parse(line.from), Date.parse(line.until)];
  const [usual, shape] = KINDS[kind] ?? ['quiet', kind === 'deregistered' ? 'removed' : 'added'];
  const tone = broken ? 'bad' : line.failure === false || (problem && usual === 'paused') ? 'warn' : usual;
  const margin = Math.max(MARGIN_MIN_MS, (until - from) / 4);
  const [start, end] = [from - margin, (lasts ? now() : until) + margin].map((time) => new Date(time).toISOString());
  const page = service ? ['services', service] : host && ['hosts', host];
  const target = page ? href(page, { range, from: start, until: end })
    : line.about === 'registry' && kind !== 'preservation began' ? href(['nodes'])
      : href(['events'], { since: start, until: end });
  const key = `${from} ${kind} ${subject} ${problem}`;
  return h(`li.${tone}`, { key },
    h('time', null, clock(from)),
    h('span.mark', null, icon(shape)),
    h('div', null,
      h('p.lead', null, h('b', null, kind === 'late' ? 'Not responding' : capitalized(kind)), ' ',
        link(target, subject),
        (lasts || until - from >= 1000) &&
          h('span.port', null, lasts ? ' · ongoing' : ` · ${clock(from)} to ${clock(until)}`)),
      h('p.why', { class: isOutage(line) && 'outage' }, stopped(text.replace(FIRST_WORD, capitalized)))));
}

/** @param {Line} line */
const groupOf = (line) => (isOutage(line) ? 'Outages and failovers' : line.problem ? 'Problems' : 'Routine');

/** @param {Line[]} lines of a summary, in which those of a group are together @param {string} range */
function labelledGroups(lines, range) {
  return [...new Set(lines.map(groupOf))].map((label) => [h('h3', { key: label }, label),
    h('ol', { key: `list ${label}` }, lines.filter((one) => groupOf(one) === label).map((one) => entry(one, range)))]);
}

/** @param {History} history */
export function rangeChips({ range }) {
  const zoomed = Boolean(here().query.from);
  return h('nav.chips', { 'aria-label': 'Period' }, Object.keys(RANGES).map((one) => h('a', {
    key: one, href: changed({ range: one, from: null, until: null, strips: null }),
    'aria-current': one === range && !zoomed && 'true',
  }, `Last ${one}`)));
}

/** The console may ask only the node that serves it, so it cannot fill a gap itself. @param {History} history */
function gapsSentence({ gaps }) {
  const notable = credible(gaps.filter((gap) => gap.notable));
  const timesOf = (/** @type {boolean} */ isolated) => {
    const own = notable.filter((gap) => gap.isolated === isolated);
    return own.slice(-GAPS).map(({ from, until }) => `from ${clock(from)} to ${clock(Math.ceil(until / 1000) * 1000)}`)
      .join(', ') + (own.length > GAPS ? ', and at earlier times' : '');
  };
  const [away, cutOff] = [timesOf(false), timesOf(true)];
  const others = session.otherNodes.slice(0, OTHER_NODES).map((url) => [' or ', outsideLink(`${url}/ui/`)]);
  return notable.length > 0 && [away && `This node recorded nothing ${away}. `,
    cutOff && `This node was cut off from the others ${cutOff}, so some events may be missing. `,
    'For that, see ', h('code', null, 'muster history'), others, '. '];
}

/** The summary, with problems first. On request, it shows only problems, or each episode in the order of time.
 * @param {History} history */
export function story(history) {
  const { totals, range, view, shortfall, refusal } = history;
  if (refusal) return note(refusal);
  const shown = view === 'all' ? history.episodes : history.summary;
  const moreProblems = totals.problems - shown.filter(({ problem }) => problem).length;
  const leftOut = (view === 'all' ? totals.episodes : totals.summary) - shown.length;
  const offer = (/** @type {string | null} */ other, /** @type {string} */ text) =>
    [link(changed({ episodes: other }), text), '. '];
  const gaps = gapsSentence(history);
  const nothing = view === 'problems' ? 'No problem is recorded'
    : gaps || history.partial ? 'Nothing is recorded'
      : history.reserves_left_out ? 'No own instance has come, failed or left' : 'Nothing has come, failed or left';
  return [
    shown.length > 0 && h('div.story', null,
      view === 'all' ? h('ol', null, shown.map((one) => entry(one, range))) : labelledGroups(shown, range)),
    note(view === 'all' || view === 'problems'
      ? [leftOut > 0 && `${count(leftOut, 'episode')} left out. `, offer(null, 'Show the summary')]
      : [moreProblems > 0 && offer('problems', `Show ${count(moreProblems, 'more problem')}`),
        shown.length < totals.episodes && offer('all', `Show all ${count(totals.episodes, 'episode')}`)],
    shown.length > 0 ? 'This is what has happened' : nothing, ` since ${clock(Date.parse(history.since))}. `,
    history.partial ? UNREADABLE : shortfall === 'too_many' && 'The page Events has older ones.', ' ', gaps),
  ];
}
