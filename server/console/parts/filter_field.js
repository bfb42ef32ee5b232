// A field that sets one filter in the URL. It keeps what was typed, also while that is no value yet.
/** @import {Attributes, Child} from '../lib/dom.js' */
import { h } from '../lib/dom.js';
import { changed, here } from '../lib/place.js';

/** @type {Map<string, {text: string, value: string}>} by filter: what was last typed, and its value in the URL */
const typed = new Map();

/** @typedef {{valueOf: (text: string) => string, textOf: (value: string) => string}} Format */

/** @type {Format} */
const TRIMMED = { valueOf: (text) => text.trim(), textOf: (value) => value };

/** A field of the type `search` filters at each key, and any other when its text is complete.
 * @param {string} name of the filter @param {Attributes} attributes @param {Format} [format] @returns {Child} */
export function filterField(name, attributes, { valueOf, textOf } = TRIMMED) {
  const isLive = attributes.type === 'search';
  const apply = (/** @type {any} */ { target: { value: text } }) => {
    const value = text && valueOf(text);
    typed.set(name, { text, value });
    location[isLive ? 'replace' : 'assign'](changed({ [name]: value }));
  };
  const [value, last] = [here().query[name] ?? '', typed.get(name)];
  return h('input', { name, autocomplete: 'off', autocapitalize: 'off', ...attributes,
    value: last?.value === value ? last.text : textOf(value), [isLive ? 'oninput' : 'onchange']: apply });
}
