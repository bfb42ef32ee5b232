// Numbers and times in words. Ages go by the clock of the node, since that of the browser may be wrong.
import { h } from './dom.js';

const numbers = new Intl.NumberFormat('en');
let clockOffsetMs = 0;

/** @param {string | null} date the header `Date` of a response, which is exact to a second or two */
export function followClock(date) {
  const offset = Date.parse(date ?? '') + 500 - Date.now();
  if (Math.abs(offset - clockOffsetMs) > 3000) clockOffsetMs = offset;
}

export const now = () => Date.now() + clockOffsetMs;

/** @param {number} value */
export const number = (value) => numbers.format(value);

/** "1 node", "2 nodes". @param {number} value @param {string} one */
export function count(value, one, many = `${one}s`) {
  return `${number(value)} ${value === 1 ? one : many}`;
}

/** The two largest units, as in the history and the CLI: "45s", "3m20s", "2h", "5d3h". @param {number} ms */
export function duration(ms) {
  const seconds = Math.floor(ms / 1000);
  const parts = [[Math.floor(seconds / 86_400), 'd'], [Math.floor(seconds / 3600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'm'], [seconds % 60, 's']].map(([n, unit]) => (n ? `${n}${unit}` : ''));
  const first = parts.findIndex(Boolean);
  return seconds > 0 ? parts.slice(first, first + 2).join('') : '0s';
}

/** The local time, with the date unless it is today. @param {string | number} time */
export function clock(time) {
  const date = new Date(time);
  const today = date.toDateString() === new Date(now()).toDateString();
  const day = today ? '' : `${date.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} `;
  return day + date.toTimeString().slice(0, 8);
}

/** @param {string} time @param {string} text */
function stamped(time, text) {
  return h('time', { datetime: time, title: `${new Date(time).toString()}\n${time}` }, text);
}

/** "03:12:40". @param {string} time */
export const at = (time) => stamped(time, clock(time));

/** "4m10s ago", or the time itself if a clock was set back since. @param {string} time */
export function ago(time) {
  const age = now() - Date.parse(time);
  return stamped(time, age < -3000 ? `at ${clock(time)} (ahead of this clock)` : `${duration(age)} ago`);
}

/** "03:12:40 (4m10s ago)", "03:40:00 (in 24m)". @param {string} time */
export function moment(time) {
  const left = Date.parse(time) - now();
  return [at(time), left > 3000 ? ` (in ${duration(left)})` : ` (${duration(-left)} ago)`];
}

/** A text of the node or of a user, with a full stop. @param {string} text */
export const stopped = (text) => (/[.!?…]$/.test(text) ? text : `${text}.`);

/** A text of the node as a sentence. @param {string} text */
export const sentence = (text) =>
  stopped(text.replace(/^[a-z]+(?= )/, (word) => word[0].toUpperCase() + word.slice(1)));
