// Keeps the events of the view, and asks the node only for those that are new.
/** @import {EventPage, Gap, RegistryEvent} from '../lib/documents.js' */
/** @import {Query} from '../lib/place.js' */
/** @import {Episode} from './bursts.js' */
import { read } from '../lib/api.js';
import { session } from '../lib/session.js';
import { now } from '../lib/text.js';
import { isOutageEvent, OUTAGE_CAUSES, readEvents } from '../parts/events.js';
import { byTime, lastOf } from './bursts.js';
import { episodesOf } from './episodes.js';
import { isAhead } from './gaps.js';
import { summaryOf } from './summary.js';

/** @type {Record<string, number>} in milliseconds, by `range` in the URL */
export const RANGES = { hour: 3_600_000, day: 86_400_000, week: 604_800_000 };
const PAGE = 1000;
const EVENTS_MAX = 20_000;
const OLDER_PAGES_PER_POLL = 4;
const LENGTH_AGE_MAX_MS = 5000; // how old the length of an outage may be that still lasts

/**
 * @typedef {RegistryEvent & {from: number}} TimedEvent
 * @typedef {object} History
 * @property {string} key what was asked, and by whom
 * @property {string} range
 * @property {string} numbering numbers hold only for one start of one node
 * @property {number} next
 * @property {number | null} previous where the older events begin that are not loaded
 * @property {TimedEvent[]} events ordered by time
 * @property {TimedEvent[]} earlier those of outages before the range, or before the node's own record
 * @property {boolean} withReserves whether the episodes and the strips include the instances that are reserves
 * @property {number} summedAt when the episodes were made
 * @property {Episode[]} episodes
 * @property {Episode[]} summary
 * @property {Gap[]} gaps
 * @property {number} since from when on the events are complete, except for the gaps
 * @property {boolean} partial the node could not read the events before `previous`; each poll tries again
 */

/** @type {History | null} */
let kept = null;

/** @param {EventPage} page */
const numberingOf = (page) => `${page.node} ${page.boot}`;

/** Where to go on from a page that was read backwards. A partial page has no `previous` if the search got no further.
 * @param {EventPage} page @param {number} before what it was asked for */
const previousOf = (page, before) => page.previous ?? (page.partial ? page.events[0]?.number ?? before : null);

/** @param {Query} query @param {History | null} known @returns {Promise<[History | null, EventPage[], number | null]>}
 *   what is still valid, the newest page with older ones after it, and where further ones begin */
async function readPages(query, known) {
  /** @type {EventPage} */
  const fresh = await readEvents({ ...query, after: known?.next });
  if (!known) return [null, [fresh], previousOf(fresh, fresh.next + 1)];
  if (numberingOf(fresh) !== known.numbering || fresh.dropped || fresh.partial || fresh.events.length >= PAGE) {
    return readPages(query, null);
  }
  const pages = [fresh];
  let { previous } = known;
  const room = Math.min(OLDER_PAGES_PER_POLL, Math.floor((EVENTS_MAX - known.events.length) / PAGE));
  while (pages.length <= room && previous && !lastOf(pages).partial) {
    const older = await readEvents({ ...query, before: previous });
    if (numberingOf(older) !== known.numbering) break;
    pages.push(older);
    previous = previousOf(older, previous);
  }
  return [known, pages, previous];
}

/** @param {EventPage} page @returns {TimedEvent[]} */
const timedEventsOf = ({ events }) => events.map((event) => ({ ...event, from: Date.parse(event.at) }));

/** An outage that has begun before the range may have no event in it, and its end does not tell its cause.
 * @param {Query} scope @param {string} until */
async function readEarlierOutages(scope, until) {
  if (Object.keys(scope).some((name) => name !== 'service')) return [];
  const page = await read('events', { ...scope, cause: OUTAGE_CAUSES.join(), until, limit: PAGE });
  return timedEventsOf(page).sort(byTime);
}

/** Only the page that passes a damaged part of the file may have its gap.
 * @param {History | null} known @param {EventPage[]} pages */
function gapsOf(known, pages) {
  const all = [...known?.gaps.filter(({ reason }) => reason === 'not_stored') ?? [],
    ...pages.flatMap(({ gaps }) => gaps)];
  return [...new Map(all.map((gap) => [gap.from + gap.reason, gap])).values()]
    .sort((a, b) => a.from.localeCompare(b.from));
}

/** The first call brings the newest events, and later ones add the older.
 * @param {Query} scope @param {string} range @returns {Promise<History>} */
export async function loadHistory(scope, range) {
  if (!Object.hasOwn(RANGES, range)) range = 'day';
  const key = JSON.stringify([scope, range, session.who]);
  const start = now() - RANGES[range];
  const query = { ...scope, since: new Date(start).toISOString(), limit: PAGE };
  const [known, pages, further] = await readPages(query, kept?.key === key ? kept : null);
  const gaps = gapsOf(known, pages);
  let previous = further;
  let { events, earlier, summedAt, episodes, summary } = known ??
    { events: [], earlier: await readEarlierOutages(scope, query.since), summedAt: 0, episodes: [], summary: [] };
  const withReserves = Boolean(scope.id);
  const added = pages.flatMap(timedEventsOf);
  const keptSince = Date.parse(pages[0].kept_since);
  // Of earlier times, a node that has started empty knows only each instance's last change, which tells a false story.
  const recorded = Math.max(start, pages[0].partial || isAhead(keptSince) ? 0 : keptSince);
  const hasAged = now() - summedAt > LENGTH_AGE_MAX_MS && episodes.some(({ downtime, open }) => downtime && open);
  if (added.length > 0 || events[0]?.from < recorded || gaps.length !== known?.gaps.length || hasAged ||
    previous !== known.previous) {
    events = [...events, ...added];
    earlier = [...earlier, ...events.filter((one) => one.from < recorded && isOutageEvent(one))]
      .sort((a, b) => byTime(a, b) || a.number - b.number).slice(-PAGE);
    events = events.filter(({ from }) => from >= recorded).sort((a, b) => a.number - b.number);
    if (events.length > EVENTS_MAX) previous = events[events.length - EVENTS_MAX].number;
    events = events.slice(-EVENTS_MAX).sort((a, b) => a.from - b.from);
    // Among events that are not loaded, an earlier outage may have ended.
    const told = [...previous ? [] : earlier, ...events];
    episodes = episodesOf(told.filter(({ reserve }) => withReserves || !reserve), gaps, recorded);
    [summary, summedAt] = [summaryOf(episodes), now()];
  }
  const oldest = events.find(({ number }) => number === previous) ?? events[0];
  const since = previous || isAhead(keptSince) ? Math.max(recorded, Math.min(now(), oldest?.from ?? now())) : recorded;
  const partial = Boolean(lastOf(pages).partial && !lastOf(pages).previous);
  const [{ next }, numbering] = [pages[0], numberingOf(pages[0])];
  kept = { key, range, numbering, next, previous, events, earlier, withReserves, summedAt, episodes, summary, gaps,
    since, partial };
  return kept;
}
