// Keeps the events for the strips of the view, and asks the node only for those that are new.
/** @import {EventPage, Gap, RegistryEvent} from '../lib/documents.js' */
/** @import {Query} from '../lib/place.js' */
import { session } from '../lib/session.js';
import { now } from '../lib/text.js';
import { readEvents } from '../parts/events.js';
import { isAhead } from './gaps.js';
import { knownRange, RANGES } from './load.js';

const PAGE = 1000;
const EVENTS_MAX = 20_000;
const OLDER_PAGES_PER_POLL = 4;

/**
 * @typedef {RegistryEvent & {from: number}} TimedEvent
 * @typedef {object} LoadedEvents
 * @property {string} key what was asked, and by whom
 * @property {string} numbering numbers hold only for one start of one node
 * @property {number} next
 * @property {number | null} previous where the older events begin that are not loaded
 * @property {TimedEvent[]} events ordered by time
 * @property {boolean} withReserves whether the strips include the instances that are reserves
 * @property {Gap[]} gaps
 * @property {number} since from when on the events are complete, except for the gaps
 */

/** @type {LoadedEvents | null} */
let kept = null;
/** @type {{key: string, events: Promise<LoadedEvents>} | null} A click starts a poll while another may still wait. */
let loading = null;

/** @param {EventPage} page */
const numberingOf = (page) => `${page.node} ${page.boot}`;

/** Where to go on from a page that was read backwards. A partial page has no `previous` if the search got no further.
 * @param {EventPage} page @param {number} before what it was asked for */
const previousOf = (page, before) => page.previous ?? (page.partial ? page.events[0]?.number ?? before : null);

/** @param {Query} query @param {LoadedEvents | null} known
 * @returns {Promise<[LoadedEvents | null, EventPage[], number | null]>}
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
  while (pages.length <= room && previous && !pages.at(-1)?.partial) {
    const older = await readEvents({ ...query, before: previous });
    if (numberingOf(older) !== known.numbering) break;
    pages.push(older);
    previous = previousOf(older, previous);
  }
  return [known, pages, previous];
}

/** @param {EventPage} page @returns {TimedEvent[]} */
const timedEventsOf = ({ events }) => events.map((event) => ({ ...event, from: Date.parse(event.at) }));

/** Only the page that passes a damaged part of the file may have its gap.
 * @param {LoadedEvents | null} known @param {EventPage[]} pages */
function gapsOf(known, pages) {
  const all = [...known?.gaps.filter(({ reason }) => reason === 'not_stored') ?? [],
    ...pages.flatMap(({ gaps }) => gaps)];
  return [...new Map(all.map((gap) => [gap.from + gap.reason, gap])).values()]
    .sort((a, b) => a.from.localeCompare(b.from));
}

/** @param {string} key @param {Query} scope @param {string} range @returns {Promise<LoadedEvents>} */
async function readFurther(key, scope, range) {
  const start = now() - RANGES[knownRange(range)];
  const query = { ...scope, since: new Date(start).toISOString(), limit: PAGE };
  const [known, pages, further] = await readPages(query, kept?.key === key ? kept : null);
  let [events, previous] = [known?.events ?? [], further];
  const added = pages.flatMap(timedEventsOf);
  const keptSince = Date.parse(pages[0].kept_since);
  // Of earlier times, a node that has started empty knows only each instance's last change, which tells a false story.
  const recorded = Math.max(start, pages[0].partial || isAhead(keptSince) ? 0 : keptSince);
  if (added.length > 0 || events[0]?.from < recorded) {
    events = [...events, ...added].filter(({ from }) => from >= recorded).sort((a, b) => a.number - b.number);
    if (events.length > EVENTS_MAX) previous = events[events.length - EVENTS_MAX].number;
    events = events.slice(-EVENTS_MAX).sort((a, b) => a.from - b.from);
  }
  const oldest = events.find(({ number }) => number === previous) ?? events[0];
  const since = previous || isAhead(keptSince) ? Math.max(recorded, Math.min(now(), oldest?.from ?? now())) : recorded;
  kept = { key, numbering: numberingOf(pages[0]), next: pages[0].next, previous, events,
    withReserves: Boolean(scope.id), gaps: gapsOf(known, pages), since };
  return kept;
}

/** The first call brings the newest events, and later ones add the older.
 * @param {Query} scope @param {string} range @returns {Promise<LoadedEvents>} */
export function loadEvents(scope, range) {
  const key = JSON.stringify([scope, range, session.who]);
  if (loading?.key === key) return loading.events;
  const events = readFurther(key, scope, range).finally(() => {
    if (loading?.events === events) loading = null;
  });
  loading = { key, events };
  return events;
}
