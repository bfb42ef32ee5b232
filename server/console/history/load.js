// Keeps the events of the view, and asks the node only for those that are new.
/** @import {EventPage, Gap, RegistryEvent} from '../lib/documents.js' */
/** @import {Query} from '../lib/place.js' */
/** @import {Episode} from './bursts.js' */
import { read } from '../lib/api.js';
import { session } from '../lib/session.js';
import { now } from '../lib/text.js';
import { episodesOf } from './episodes.js';

/** @type {Record<string, number>} in milliseconds, by `range` in the URL */
export const RANGES = { hour: 3_600_000, day: 86_400_000, week: 604_800_000 };
const PAGE = 1000;
const EVENTS_MAX = 20_000;
const OLDER_PAGES_PER_POLL = 4;

/**
 * @typedef {RegistryEvent & {from: number}} TimedEvent
 * @typedef {object} History
 * @property {string} key what was asked, and by whom
 * @property {string} range
 * @property {string} numbering numbers hold only for one start of one node
 * @property {number} next
 * @property {number | null} previous where the older events begin that are not loaded
 * @property {TimedEvent[]} events ordered by time; the same array until they change
 * @property {Episode[]} episodes
 * @property {Gap[]} gaps
 * @property {number} since from when on the events are complete, except for the gaps
 * @property {boolean} partial the node could not read its stored events
 */

/** @type {History | null} */
let kept = null;

/** @param {EventPage} page */
const numberingOf = (page) => `${page.node} ${page.boot}`;

/** @param {Query} query @param {History | null} known @returns {Promise<[History | null, EventPage[]]>} what is still
 *   valid, and the newest page with older ones after it */
async function readPages(query, known) {
  if (!known || known.partial) return [null, [await read('events', query)]];
  /** @type {EventPage} */
  const fresh = await read('events', { ...query, after: known.next });
  if (numberingOf(fresh) !== known.numbering || fresh.dropped || fresh.events.length === PAGE) {
    return readPages(query, null);
  }
  const pages = [{ ...fresh, previous: known.previous }];
  const room = Math.min(OLDER_PAGES_PER_POLL, Math.floor((EVENTS_MAX - known.events.length) / PAGE));
  for (let index = 0; index < room && pages[index].previous; ++index) {
    const older = await read('events', { ...query, before: pages[index].previous });
    if (numberingOf(older) !== known.numbering || older.partial) break;
    pages.push(older);
  }
  return [known, pages];
}

/** The first call brings the newest events, and later ones add the older.
 * @param {Query} scope @param {string} range @returns {Promise<History>} */
export async function loadHistory(scope, range) {
  if (!Object.hasOwn(RANGES, range)) range = 'day';
  const key = JSON.stringify([scope, range, session.who]);
  const start = now() - RANGES[range];
  const query = { ...scope, since: new Date(start).toISOString(), limit: PAGE, absent: 'true' };
  const [known, pages] = await readPages(query, kept?.key === key ? kept : null);
  const [{ next, gaps = [], kept_since: keptSince }] = pages;
  let { previous } = pages[pages.length - 1];
  let { events, episodes } = known ?? { events: [], episodes: [] };
  const added = pages.flatMap((page) => page.events).map((event) => ({ ...event, from: Date.parse(event.at) }));
  // Of earlier times, a node that has started empty knows only each instance's last change, which tells a false story.
  const recorded = Math.max(start, Date.parse(keptSince));
  if (added.length > 0 || events[0]?.from < recorded) {
    events = [...events, ...added].filter(({ from }) => from >= recorded).sort((a, b) => a.number - b.number);
    if (events.length > EVENTS_MAX) previous = events[events.length - EVENTS_MAX].number;
    events = events.slice(-EVENTS_MAX).sort((a, b) => a.from - b.from);
    episodes = episodesOf(events, gaps);
  }
  const oldest = events.find(({ number }) => number === previous)?.from ?? 0;
  const since = Math.max(recorded, oldest);
  const partial = pages.some((page) => page.partial);
  kept = { key, range, numbering: numberingOf(pages[0]), next, previous, events, episodes, gaps, since, partial };
  return kept;
}
