// The pieces that all pages are made of.
/** @import {Child} from '../lib/dom.js' */
import { h } from '../lib/dom.js';
import { changed, webUrl } from '../lib/place.js';
import { number } from '../lib/text.js';
import { icon } from './icons.js';

/**
 * @typedef {{title: string, view: () => Child}} Page what a page has loaded
 * @typedef {'good' | 'bad' | 'warn' | 'paused' | 'quiet'} Tone
 * @typedef {{tone: Tone, icon: string, word: string}} Look
 */

/** @param {string} href @param {Child[]} text */
export const link = (href, ...text) => h('a', { href }, text);

/** A link if it is an HTTP or HTTPS URL, otherwise text. @param {string} text */
export function outsideLink(text) {
  const href = webUrl(text);
  return href ? h('a', { href, rel: 'noopener noreferrer', target: '_blank' }, text) : text;
}

/** @param {string} text @param {() => unknown} onclick @param {import('../lib/dom.js').Attributes} [attributes] */
export const button = (text, onclick, attributes) => h('button', { type: 'button', onclick, ...attributes }, text);

/** @param {Look} look */
export const badge = (look) => h(`span.badge.${look.tone}`, null, icon(look.icon), look.word);

/** @param {{above?: Child, title: string, beside?: Child, below?: Child, actions?: Child}} parts */
export function heading({ above, title, beside, below, actions }) {
  return h('div.heading', null,
    h('div', null,
      above && h('p.above', null, above),
      h('div.title', null, h('h1', { tabindex: -1 }, title), beside),
      below && h('p.below', null, below)),
    h('div.actions', null, actions));
}

/** @param {string} title @param {Child} aside @param {Child[]} content */
export function card(title, aside, ...content) {
  const head = h('header', null, h('h2', null, title), aside && h('div.aside', null, aside));
  return h('section.card', { key: title }, head, content);
}

/** @param {Child[]} text */
export const note = (...text) => h('p.note', null, text);

/** @param {Tone} tone @param {Child[]} text */
export function callout(tone, ...text) {
  const shape = tone === 'bad' || tone === 'warn' ? 'warning' : 'info';
  return h(`div.callout.${tone}`, null, icon(shape), h('div', null, text));
}

/** @typedef {{key: string, tone: Tone, icon: string, title: Child, text?: Child, aside?: Child}} Item */

/** @param {Item[]} list */
export function items(list) {
  return list.length > 0 && h('ul.items', null, list.map((item) =>
    h(`li.${item.tone}`, { key: item.key },
      h('span.mark', null, icon(item.icon)),
      h('div', null, h('p.lead', null, item.title), item.text && h('p.why', null, item.text)),
      item.aside && h('div.aside', null, item.aside))));
}

/** Pairs of a name and a value. Those without a value are left out. @param {[string, Child][]} pairs */
export function facts(pairs) {
  return h('dl.facts', null, pairs.map(([name, value]) =>
    (value ?? false) !== false && h('div', { key: name }, h('dt', null, name), h('dd', null, value))));
}

/** @param {string} kind a class @param {Child[]} heads @param {Child} rows */
export function table(kind, heads, rows) {
  const head = h('tr', null, heads.map((text) => text !== false && h('th', { scope: 'col' }, text)));
  return h(`table.${kind}`, null, h('thead', null, head), h('tbody', null, rows));
}

/** On a phone, the cell shows its label. @param {string} label @param {Child[]} content */
export const cell = (label, ...content) => h('td.minor', { 'data-label': label }, content);

/**
 * Links that set one filter. A choice that would find nothing is left out.
 * @param {string} name @param {string} current @param {{value: string, word: string, count: number}[]} choices
 * @param {import('../lib/place.js').Query} [others] changes of the filters that the counts ignore
 */
export function chips(name, current, choices, label = 'Filter', others = {}) {
  const offered = choices.filter(({ value, count }) => count > 0 || value === current || value === '');
  return h('nav.chips', { 'aria-label': label }, offered.map(({ value, word, count }) =>
    h('a', { key: value, href: changed({ ...others, [name]: value }), 'aria-current': value === current && 'true' },
      word, ' ', h('b', null, number(count)))));
}

/** @param {Child} text @param {string} cursor its name @param {unknown} current @param {string | number | null} next */
export function pager(text, cursor, current, next) {
  const [first, more] = cursor === 'before' ? ['Newest', 'Older'] : ['First page', 'Next page'];
  return h('footer.pager', null, h('p', null, text),
    Boolean(current) && h('a.button', { key: 'first', href: changed({}) }, first),
    next !== null && h('a.button', { key: 'next', href: changed({ [cursor]: next }) }, more));
}
