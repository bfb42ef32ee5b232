// Each state has its own shape, so colour is never the only signal. The paths fill a square of 16.
import { h } from '../lib/dom.js';

const RING = 'M8 1.75a6.25 6.25 0 1 0 0 12.5 6.25 6.25 0 0 0 0-12.5z';
/** @type {Record<string, string>} */
const PATHS = {
  up: `${RING}M5.4 8.2l1.8 1.8 3.4-3.8`,
  down: 'M5.3 1.75h5.4l3.55 3.55v5.4l-3.55 3.55H5.3L1.75 10.7V5.3zM6 6l4 4M10 6l-4 4',
  unreachable: 'M9 1.5L3 9h4.5L7 14.5 13 7H8.5z',
  late: `${RING}M8 4.8V8l2.2 1.5`,
  preserved: 'M8 1.6l5.3 2v4c0 3.2-2.1 5.6-5.3 6.8-3.2-1.2-5.3-3.6-5.3-6.8v-4z',
  paused: `${RING}M6.4 5.8v4.4M9.6 5.8v4.4`,
  starting: `${RING}M6.7 5.5v5l4-2.5z`,
  gone: `${RING}M3.7 12.3l8.6-8.6`,
  warning: 'M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.01',
  info: `${RING}M8 7.5V11M8 5v.01`,
  added: `${RING}M8 5.5v5M5.5 8h5`,
  removed: `${RING}M5.5 8h5`,
  changed: 'M2.5 5.5h11l-2.5-2.5M13.5 10.5h-11l2.5 2.5',
  reserve: 'M1.75 5h5M4.5 5c3.5 0 2 6 5.5 6h4M11.5 8.5L14 11l-2.5 2.5M10.5 3l3 3M13.5 3l-3 3',
  search: 'M7 2.25a4.75 4.75 0 1 0 0 9.5 4.75 4.75 0 0 0 0-9.5zM10.5 10.5l3.5 3.5',
  theme: `${RING}M8 1.75v12.5M8 5h5.4M8 8h6.2M8 11h5.4`,
  host: 'M2 2.75h12v4.5H2zM2 8.75h12v4.5H2zM4.5 5h.01M4.5 11h.01',
};

/** @param {string} name @param {import('../lib/dom.js').Attributes} [attributes] */
export function icon(name, attributes = {}) {
  return h('svg.icon', { viewBox: '0 0 16 16', 'aria-hidden': 'true', ...attributes }, h('path', { d: PATHS[name] }));
}
