// Lists episodes, and says how far they reach back.
/** @import {Tone} from '../parts/layout.js' */
/** @import {Episode} from './bursts.js' */
/** @import {History} from './load.js' */
import { h } from '../lib/dom.js';
import { changed, here, href } from '../lib/place.js';
import { clock, count, stopped } from '../lib/text.js';
import { icon } from '../parts/icons.js';
import { link, note } from '../parts/layout.js';
import { RANGES } from './load.js';

const ROWS = 8;
const ROWS_MAX = 500;
const GAPS = 3;
const MARGIN_MIN_MS = 60_000; // around an episode, where a link leads to its strips

/** @type {Record<string, [Tone, string]>} tone and icon of the kinds that are not routine */
const KINDS = {
  flapping: ['bad', 'changed'], crashed: ['bad', 'unreachable'], down: ['bad', 'down'], lost: ['bad', 'gone'],
  'failures on host': ['bad', 'host'], late: ['warn', 'late'], 'preservation began': ['warn', 'preserved'],
  'node lost': ['warn', 'unreachable'], 'node shut down': ['paused', 'gone'], 'rolling restart': ['paused', 'changed'],
  'node restarted': ['warn', 'changed'], removed: ['quiet', 'removed'], restore: ['warn', 'changed'],
  deployment: ['paused', 'starting'], 'registered anew': ['paused', 'starting'], drained: ['paused', 'paused'],
};

/** @param {Episode} episode */
const weightOf = ({ kind }) => ['paused', 'warn', 'bad'].indexOf(KINDS[kind]?.[0]);

/** @param {Episode} episode @param {string} range */
function entry({ from, until, kind, subject, text, path }, range) {
  const [tone, shape] = KINDS[kind] ?? ['quiet', kind === 'deregistered' ? 'removed' : 'added'];
  const margin = Math.max(MARGIN_MIN_MS, (until - from) / 4);
  const [start, end] = [from - margin, until + margin].map((time) => new Date(time).toISOString());
  return h(`li.${tone}`, { key: `${from} ${kind} ${subject}` },
    h('time', null, clock(from)),
    h('span.mark', null, icon(shape)),
    h('div', null,
      h('p.lead', null, h('b', null, kind[0].toUpperCase() + kind.slice(1)), ' ',
        link(href(path, path.length > 1 ? { range, from: start, until: end } : {}), subject),
        until - from >= 1000 && h('span.port', null, ` until ${clock(until)}`)),
      h('p.why', null, stopped(text.replace(/^it /, 'It ').replace(/^back after/, 'Back after')))));
}

/** @param {History} history */
export function rangeChips({ range }) {
  const zoomed = Boolean(here().query.from);
  return h('nav.chips', { 'aria-label': 'Period' }, Object.keys(RANGES).map((one) => h('a', {
    key: one, href: changed({ range: one, from: null, until: null, strips: null }),
    'aria-current': one === range && !zoomed && 'true',
  }, `Last ${one}`)));
}

/** The oldest comes first. If there are too many, routine gives way to failures, and older ones to newer ones.
 * @param {History} history */
export function story({ episodes, range, since, gaps, partial, previous }) {
  const all = here().query.episodes === 'all';
  const notable = episodes.filter((one) => weightOf(one) >= 0);
  const offered = all || episodes.length <= ROWS || notable.length === 0 ? episodes : notable;
  const shown = new Set([...offered].sort((a, b) => weightOf(a) - weightOf(b)).slice(all ? -ROWS_MAX : -ROWS));
  const hidden = episodes.filter((one) => !shown.has(one));
  const what = hidden.every((one) => weightOf(one) < 0) ? 'routine change' : 'more episode';
  const away = gaps.slice(-GAPS)
    .map(({ from, until }) => `from ${clock(from)} to ${clock(Math.ceil(Date.parse(until) / 1000) * 1000)}`).join(', ');
  return [
    shown.size > 0 && h('ol.story', null, episodes.filter((one) => shown.has(one)).map((one) => entry(one, range))),
    note(hidden.length > 0 && (all
      ? `${count(hidden.length, what)} left out. `
      : [link(changed({ episodes: 'all' }), `Show ${count(hidden.length, what)}`), '. ']),
    shown.size > 0 ? 'This is what has happened' : 'Nothing has come, failed or left', ` since ${clock(since)}. `,
    previous && 'The page Events has older ones. ',
    away && `This node recorded nothing ${away}${gaps.length > GAPS ? ', and at earlier times' : ''}. `,
    partial && 'The node cannot read its stored events at the moment.'),
  ];
}
