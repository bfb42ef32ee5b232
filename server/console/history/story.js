// Lists episodes, and says how far they reach back.
/** @import {Tone} from '../parts/layout.js' */
/** @import {Episode} from './bursts.js' */
/** @import {History} from './load.js' */
import { h } from '../lib/dom.js';
import { changed, here, href } from '../lib/place.js';
import { session } from '../lib/session.js';
import { clock, count, now, stopped } from '../lib/text.js';
import { UNREADABLE } from '../parts/events.js';
import { icon } from '../parts/icons.js';
import { link, note, outsideLink } from '../parts/layout.js';
import { isOutage } from './bursts.js';
import { isUnplanned } from './downtime.js';
import { credible } from './gaps.js';
import { RANGES } from './load.js';
import { mostNotable } from './summary.js';

const ROWS = 20;
const ROWS_MAX = 500;
const GAPS = 3;
const OTHER_NODES = 2;
const MARGIN_MIN_MS = 60_000; // around an episode, where a link leads to its strips
/** Other texts begin with a name, which keeps its case. */
const FIRST_WORD = /^(?:it|back|version|(?:its|the) own|(?:crashing|failing) since) /;

/** @type {Record<string, [Tone, string]>} tone and icon of the kinds that are not routine */
const KINDS = {
  outage: ['bad', 'down'], failover: ['bad', 'reserve'], failback: ['good', 'up'],
  flapping: ['bad', 'changed'], crashed: ['bad', 'unreachable'], down: ['bad', 'down'], lost: ['bad', 'gone'],
  'failures on host': ['bad', 'host'], late: ['warn', 'late'], 'preservation began': ['warn', 'preserved'],
  'node lost': ['warn', 'unreachable'], 'node shut down': ['paused', 'gone'], 'rolling restart': ['paused', 'changed'],
  'node restarted': ['warn', 'changed'], removed: ['quiet', 'removed'], restore: ['warn', 'changed'],
  deployment: ['paused', 'starting'], 'registered anew': ['paused', 'starting'], drained: ['paused', 'paused'],
};

/** @param {string} text */
const capitalized = (text) => text[0].toUpperCase() + text.slice(1);

/** @param {Episode} episode @param {string} range */
function entry({ from, until, kind, subject, text, path, problem, broken, open, downtime }, range) {
  const [usual, shape] = KINDS[kind] ?? ['quiet', kind === 'deregistered' ? 'removed' : 'added'];
  let tone = broken ? 'bad' : problem && usual === 'paused' ? 'warn' : usual;
  if (downtime && tone === 'bad' && !(downtime.outages > 0 && isUnplanned(downtime))) tone = 'warn';
  const lasts = downtime && open;
  const margin = Math.max(MARGIN_MIN_MS, (until - from) / 4);
  const [start, end] = [from - margin, (lasts ? now() : until) + margin].map((time) => new Date(time).toISOString());
  const target = path.length === 0
    ? href(['events'], { since: start, until: end })
    : href(path, path.length > 1 ? { range, from: start, until: end } : {});
  const key = `${from} ${kind} ${subject} ${problem}`;
  return h(`li.${tone}`, { key },
    h('time', null, clock(from)),
    h('span.mark', null, icon(shape)),
    h('div', null,
      h('p.lead', null, h('b', null, kind === 'late' ? 'Not responding' : capitalized(kind)), ' ',
        link(target, subject),
        (lasts || until - from >= 1000) &&
          h('span.port', null, lasts ? ' · ongoing' : ` · ${clock(from)} to ${clock(until)}`)),
      h('p.why', { class: downtime && problem && 'outage' }, stopped(text.replace(FIRST_WORD, capitalized)))));
}

/** @param {Episode} line */
const groupOf = (line) => (isOutage(line) ? 'Outages and failovers' : line.problem ? 'Problems' : 'Routine');

/** @param {Episode[]} lines of a summary, in which those of a group are together @param {string} range */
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
function gapsSentence({ gaps, since }) {
  const notable = credible(gaps).filter((gap) => gap.notable && gap.until > since);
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
  const { episodes, summary, range, since, partial, previous } = history;
  const view = here().query.episodes;
  const problems = summary.filter(({ problem }) => problem);
  const offered = view === 'all' ? episodes : view === 'problems' ? problems : summary;
  const shown = mostNotable(offered, offered === summary ? ROWS : ROWS_MAX);
  const moreProblems = problems.length - shown.filter(({ problem }) => problem).length;
  const offer = (/** @type {string | null} */ other, /** @type {string} */ text) =>
    [link(changed({ episodes: other }), text), '. '];
  const gaps = gapsSentence(history);
  const hidesReserves = !history.withReserves && history.events.some(({ reserve }) => reserve);
  const nothing = view === 'problems' ? 'No problem is recorded'
    : gaps || previous ? 'Nothing is recorded'
      : hidesReserves ? 'No own instance has come, failed or left' : 'Nothing has come, failed or left';
  return [
    shown.length > 0 && h('div.story', null,
      view === 'all' ? h('ol', null, shown.map((one) => entry(one, range))) : labelledGroups(shown, range)),
    note(offered === summary
      ? [moreProblems > 0 && offer('problems', `Show ${count(moreProblems, 'more problem')}`),
        shown.length < episodes.length && offer('all', `Show all ${count(episodes.length, 'episode')}`)]
      : [shown.length < offered.length && `${count(offered.length - shown.length, 'episode')} left out. `,
        offer(null, 'Show the summary')],
    shown.length > 0 ? 'This is what has happened' : nothing, ` since ${clock(since)}. `,
    partial ? UNREADABLE : previous && 'The page Events has older ones.', ' ', gaps),
  ];
}
