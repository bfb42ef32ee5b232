// The card History of a service, a host or an instance: a strip for each instance, and the episodes.
/** @import {Instance, InstancePage} from '../lib/documents.js' */
/** @import {Place, Query} from '../lib/place.js' */
/** @import {Period, Track} from './spans.js' */
import { keyOf } from '../actions/targets.js';
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { changed, instanceHref } from '../lib/place.js';
import { clock, count, now, number } from '../lib/text.js';
import { labels, labelsOf } from '../parts/labels.js';
import { card, note } from '../parts/layout.js';
import { loadHistory } from './load.js';
import { loadEvents } from './load_events.js';
import { isFailure, tracksOf, versionsOf } from './spans.js';
import { rangeChips, story } from './story.js';
import { shareOf, SPAN_LOOKS, strip } from './strip.js';

const ROWS = 25;
const PAGES_MAX = 20; // of at most 100 KB each
const SAMPLES = 400;
const TICKS_MAX = 7;
const TICK_STEPS_S = [1, 5, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 14_400, 43_200, 86_400];

/** @param {Query} scope */
async function loadInstances(scope) {
  /** @type {Map<string, Instance>} */
  const found = new Map();
  let after = '';
  for (let pages = 0; pages === 0 || (after && pages < PAGES_MAX); ++pages) {
    /** @type {InstancePage} */
    const page = await read('instances', { ...scope, limit: 1000, after });
    for (const instance of page.instances) found.set(keyOf(instance), instance);
    after = page.next ?? '';
  }
  return { instances: [...found.values()], complete: !after };
}

/** @param {Period} period */
function axis(period) {
  const step = 1000 * (TICK_STEPS_S.find((one) => period.until - period.from <= one * 1000 * TICKS_MAX) ?? 86_400);
  const offset = new Date(period.until).getTimezoneOffset() * 60_000;
  const ticks = [];
  for (let time = Math.ceil((period.from - offset) / step) * step + offset; time < period.until; time += step) {
    const text = step < 60_000 ? clock(time) : clock(time).slice(0, -3).replace(/ 00:00$/, '');
    const at = shareOf(period, time);
    if (at < 96) ticks.push(h('span', { key: time, style: `left: ${at}%` }, text));
  }
  return h('div.track', { 'aria-hidden': 'true' }, h('span'), h('div.axis', null, ticks));
}

/** How many instances were up and how many failed, also of those on other pages.
 * @param {Track[]} tracks @param {Period} period */
function totals(tracks, period) {
  const [up, failed, unknown] = [0, 0, 0].map(() => new Int32Array(SAMPLES));
  const sampleAt = (/** @type {number} */ time) => Math.round((shareOf(period, time) / 100) * SAMPLES);
  for (const span of tracks.flatMap(({ spans }) => spans)) {
    const counts = span.state === 'up' ? up : span.state === 'unrecorded' ? unknown : isFailure(span) && failed;
    if (!counts || span.state === 'lost') continue;
    for (let index = sampleAt(span.from), end = sampleAt(span.until); index < end; ++index) ++counts[index];
  }
  const both = up.map((n, index) => n + failed[index]);
  const top = Math.max(1, ...both);
  const area = (/** @type {string} */ tone, /** @type {Int32Array} */ counts) =>
    h(`path.${tone}`, { d: `M0 ${top}${[...counts].map((n) => `V${top - n}h1`).join('')}V${top}z` });
  const drawn = { viewBox: `0 0 ${SAMPLES} ${top}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' };
  return h('div.track.totals', null,
    h('p', null, h('b', null, 'Instances up'), h('span.port', null, `${number(Math.max(...up))} at most`)),
    h('svg', drawn, area('quiet', unknown.map((n) => n && top)), area('bad', both), area('good', up)));
}

/** Those that have failed come first if they could otherwise be on a later page.
 * @param {Track[]} tracks @param {number} asked the first row */
function pageOf(tracks, asked) {
  const failed = (/** @type {Track} */ track) => track.spans.some(isFailure);
  if (tracks.length <= ROWS) return { rows: tracks, footer: null };
  const start = asked > 0 && asked < tracks.length ? Math.floor(asked) : 0;
  const rows = [...tracks.filter(failed), ...tracks.filter((one) => !failed(one))].slice(start, start + ROWS);
  const turn = (/** @type {string} */ text, /** @type {number} */ strips) =>
    h('a.button', { key: text, href: changed({ strips }) }, text);
  const footer = h('footer.pager', null,
    h('p', null, `${number(start + 1)} to ${number(start + rows.length)} of ${count(tracks.length, 'strip')}, ` +
      'those with failures first.'),
    start > 0 && turn('Previous strips', start - ROWS),
    start + ROWS < tracks.length && turn('Next strips', start + ROWS));
  return { rows, footer };
}

/** @param {Track[]} rows */
function legend(rows) {
  const states = new Set(rows.flatMap(({ spans }) => spans.map(({ state }) => state)));
  return h('p.legend', null,
    Object.entries(SPAN_LOOKS).map(([state, { tone, word }]) => states.has(state) &&
      h('span', { key: state }, h(`i.span.is-${state}.${tone}`), word,
        ['late', 'not_responding'].includes(state) && ', but still called')),
    h('span.hint', null, 'For the cause, point at a strip, or use Tab and the arrow keys.'));
}

/** Returns the view of the card. @param {Query} scope which instances the page is about @param {Place} place */
export async function loadHistoryCard(scope, { query }) {
  const [history, past, { instances, complete }] =
    await Promise.all([loadHistory(scope, query.range), loadEvents(scope, query.range), loadInstances(scope)]);
  const present = Math.max(now(), (past.events.at(-1)?.from ?? 0) + 1, past.since + 1);
  const until = Math.min(present, Date.parse(query.until) || present);
  const period = { from: Math.max(past.since, Date.parse(query.from) || 0), until, live: until === present };
  const tracks = tracksOf(past, instances, complete, period);
  const { rows, footer } = pageOf(tracks, Number(query.strips));
  const sum = tracks.length > 1 && complete && totals(tracks, period);
  const row = (/** @type {Track} */ track, /** @type {number} */ index) => h('li.track', { key: track.key },
    h('p', null,
      h('a', { href: instanceHref(track), tabindex: -1, title: track.id },
        scope.service ? track.id : instanceText(track)),
      !scope.host && !track.id.includes(track.address) && h('span.port', null, track.address),
      versionsOf(track) ? labels([versionsOf(track)], [], 1) : track.present && labelsOf(track.present, 1)),
    strip(track, period, index === 0));
  return () => card('History', rangeChips(history),
    rows.length > 0 && h('div.tracks', null, sum, h('ul', null, rows.map(row)), axis(period), legend(rows)),
    footer,
    !complete && note(`Beyond the first ${count(instances.length, 'instance')}, only those with events have a strip.`),
    story(history));
}
