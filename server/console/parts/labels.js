// Versions and tags.
/** @import {Instance} from '../lib/documents.js' */
import { h } from '../lib/dom.js';

/** @param {string[]} versions @param {string[]} tags @param {number} max @param {boolean} [more] */
export function labels(versions, tags, max, more) {
  const all = [
    ...versions.map((text) => h('span.label.version', { title: `Version ${text}` }, text)),
    ...tags.map((text) => h('span.label', { title: `Tag ${text}` }, text)),
  ];
  return all.length > 0 && h('span.labels', null, all.slice(0, max), (more || all.length > max) && '…');
}

/** Reads a JSON array of texts, or else a list with commas, as the nodes do. @returns {string[]} */
function tagsIn(text = '') {
  try {
    const list = JSON.parse(text);
    if (Array.isArray(list) && list.every((tag) => typeof tag === 'string')) return list;
  } catch {
    // It has commas.
  }
  return text.split(',').map((tag) => tag.trim());
}

/** @param {Instance} instance @param {number} max */
export const labelsOf = ({ metadata }, max) =>
  labels([metadata.version].filter(Boolean), tagsIn(metadata['consul-tags']).filter(Boolean), max);
