// Draws the past of one instance. The mouse or the arrow keys choose a span, whose cause is then shown.
/** @import {Look} from '../parts/layout.js' */
/** @import {Period, Span, Track} from './spans.js' */
import { h, textOf } from '../lib/dom.js';
import { session } from '../lib/session.js';
import { clock, duration } from '../lib/text.js';
import { eventSentence } from '../parts/events.js';
import { badge } from '../parts/layout.js';
import { STATES, whySentences } from '../parts/states.js';
import { coarse, presentState } from './spans.js';

const COLUMNS = 200; // a strip has at most twice as many spans

/** @type {Record<string, Look>} */
export const SPAN_LOOKS = {
  ...STATES,
  not_responding: { tone: 'bad', icon: 'late', word: 'Not responding' },
  absent: { tone: 'quiet', icon: 'gone', word: 'Absent' },
  lost: { tone: 'bad', icon: 'gone', word: 'Absent after a failure' },
  unrecorded: { tone: 'quiet', icon: 'info', word: 'Not recorded' },
};

/** @type {{key: string, time: number} | null} a time, since the spans shift with each update */
let chosen = null;

/** @param {Period} period @param {number} time */
export const shareOf = ({ from, until }, time) => Math.round(((time - from) / (until - from)) * 10_000) / 100;

/** @param {Track} track @param {Span} span @param {boolean} lasts whether it is the present state */
function causeOf({ present }, { state, event, merged }, lasts) {
  if (state === 'unrecorded') return 'This node was away or cut off, or lost its events. Another node may know more.';
  const current = lasts && present && presentState(present) === state && present.why[0] && whySentences(present);
  return [merged && `The worst of ${merged} short states. `, current || (event && eventSentence(event))];
}

/** @param {KeyboardEvent} event @param {number} index @param {number} size @param {(to: number | null) => void} go */
function onKey(event, index, size, go) {
  const row = /** @type {Element} */ (event.currentTarget).closest('li');
  const focus = (/** @type {Element | null | undefined} */ other) =>
    /** @type {HTMLElement | null | undefined} */ (other?.querySelector('.strip'))?.focus();
  /** @type {Record<string, () => void>} */
  const keys = {
    ArrowLeft: () => go(Math.max(0, index - 1)), ArrowRight: () => go(Math.min(size - 1, index + 1)),
    ArrowUp: () => focus(row?.previousElementSibling), ArrowDown: () => focus(row?.nextElementSibling),
    Home: () => go(0), End: () => go(size - 1), Escape: () => go(null), Enter: () => row?.querySelector('a')?.click(),
  };
  if (!keys[event.key] || event.altKey || event.metaKey) return;
  event.preventDefault();
  keys[event.key]();
}

/** @param {Track} track @param {Period & {live: boolean}} period @param {boolean} first Tab stops only there */
export function strip(track, period, first) {
  const spans = coarse(track.spans, (period.until - period.from) / COLUMNS);
  const time = chosen?.key === track.key ? chosen.time : Infinity;
  const found = spans.findIndex(({ until }) => until > time);
  const index = found < 0 ? spans.length - 1 : found;
  const go = (/** @type {number | null} */ to) => {
    chosen = to === null ? null : { key: track.key, time: spans[to].from };
    queueMicrotask(session.repaint); // a repaint can itself take the focus away
  };
  const span = spans[index];
  const lasts = period.live && index === spans.length - 1;
  const times = `${clock(span.from)} to ${lasts ? 'now' : clock(span.until)}, ${duration(span.until - span.from)}`;
  const cause = causeOf(track, span, lasts);
  const slider = {
    role: 'slider', tabindex: first ? 0 : -1, 'aria-label': `History of ${track.id}`, 'aria-valuemin': 0,
    'aria-valuemax': spans.length - 1, 'aria-valuenow': index,
    'aria-valuetext': `${SPAN_LOOKS[span.state].word} from ${clock(span.from)}. ${textOf(causeOf(track, span, false))}`,
    onfocus: () => go(index), onblur: () => found >= 0 && go(null), onmouseleave: () => found >= 0 && go(null),
    onkeydown: (/** @type {KeyboardEvent} */ event) => onKey(event, index, spans.length, go),
  };
  return h('div.strip', slider,
    spans.map(({ state, from, until }, place) => h(`i.span.is-${state}.${SPAN_LOOKS[state].tone}`, {
      key: place, class: place === found && 'chosen', onmousemove: () => place !== found && go(place),
      style: `left: ${shareOf(period, from)}%; right: ${100 - shareOf(period, until)}%`,
    })),
    found >= 0 && h('div.cause', { style: `--at: ${shareOf(period, (span.from + span.until) / 2)}%` },
      h('p', null, badge(SPAN_LOOKS[span.state]), ' ', times), h('p.why', null, cause)));
}
