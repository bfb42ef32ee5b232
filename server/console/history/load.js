// Asks the node for the episodes of a view.
/** @import {Gap} from '../lib/documents.js' */
/** @import {Query} from '../lib/place.js' */
import { hasStatus, messageOf, read } from '../lib/api.js';
import { here } from '../lib/place.js';
import { session } from '../lib/session.js';
import { now } from '../lib/text.js';

/** @type {Record<string, number>} in milliseconds, by `range` in the URL */
export const RANGES = { hour: 3_600_000, day: 86_400_000, week: 604_800_000 };
const ROWS = 20;
const ROWS_MAX = 500;
const PAUSE_FACTOR = 20; // a long history is much work for the node, so the next request waits this many times as long

/**
 * @typedef {object} Line An episode, or several that the summary has folded.
 * @property {string} from
 * @property {string} until
 * @property {string} kind
 * @property {string} subject
 * @property {string} text
 * @property {'service' | 'host' | 'registry' | 'several'} about
 * @property {string} [service]
 * @property {string} [host]
 * @property {boolean} problem
 * @property {boolean} [broken]
 * @property {boolean} [open] only of outages and failovers
 * @property {boolean} [failure] only of outages and failovers
 *
 * @typedef {object} History The response of GET /v1/history, and what was asked.
 * @property {string} range
 * @property {string} view `all`, `problems`, or anything else for the summary
 * @property {string} [refusal] why the node has sent no history
 * @property {Line[]} summary
 * @property {Line[]} episodes
 * @property {{episodes: number, summary: number, problems: number}} totals
 * @property {string} since
 * @property {(Gap & {notable: boolean})[]} gaps
 * @property {string | null} shortfall
 * @property {boolean} reserves_left_out
 * @property {boolean} partial the node cannot read its stored events
 */

/** @type {{key: string, history: History, freshUntil: number} | null} */
let kept = null;

/** @param {string} range */
export const knownRange = (range) => (Object.hasOwn(RANGES, range) ? range : 'day');

/** A busy node still shows the rest of the page. @param {unknown} error @param {string} since */
function refused(error, since) {
  if (!hasStatus(error, 503)) throw error;
  return { refusal: messageOf(error), summary: [], episodes: [], totals: {}, since, gaps: [] };
}

/** @param {Query} scope @param {string} asked the range @returns {Promise<History>} */
export async function loadHistory(scope, asked) {
  const [range, view, began] = [knownRange(asked), here().query.episodes, performance.now()];
  const key = JSON.stringify([scope, range, view, session.who]);
  if (kept?.key === key && began < kept.freshUntil) return kept.history;
  const since = new Date(Math.floor((now() - RANGES[range]) / 60_000) * 60_000).toISOString();
  const lines = view === 'all' ? { summary_limit: 0, episode_limit: ROWS_MAX }
    : { summary_limit: view === 'problems' ? ROWS_MAX : ROWS, episode_limit: 0, problems: view === 'problems' };
  const document = await read('history', { ...scope, since, reserves: Boolean(scope.id), ...lines })
    .catch((error) => refused(error, since));
  const history = { ...document, range, view, partial: document.shortfall === 'unreadable' };
  kept = { key, history, freshUntil: began + (performance.now() - began) * PAUSE_FACTOR };
  return history;
}
