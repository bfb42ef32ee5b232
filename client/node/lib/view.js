/** What the client knows about one service, and how each response changes it. The caller passes the time. */
import { isDeepStrictEqual } from 'node:util';
import { fileName, WriteSchedule } from './cache.js';
import { explained, isSuspicious, lostOf } from './preservation.js';
import { byBytes, endpointsOf, Listing } from './listing.js';

const PRESERVE_MAX_MS = 600_000;
const OLD_MS = 3_600_000; // a list from disk that is older is replaced by any response that is not empty
const REWRITE_MS = 300_000; // the file is written again after this time, to update its date
const FRESH_POLLS = 3;

/** Must not be used for several responses at the same time. */
export class View {
  /** The ETag of the list, for If-None-Match. */
  tag = '';
  /** Whether a stream sends all changes, so that no polls are needed. */
  isWatched = false;
  /** Whether the program was warned of the preserved instances. */
  hasWarned = false;
  source = 'none';
  /** Whether the service ever had an instance. */
  wasSeen = false;
  /** The list that a 304 confirms. */
  lastResponse = new Map();
  /** Is called when the list may have changed. */
  onChange = () => {};
  #settings;
  #known = new Map(); // the list that the program gets
  #inOrder = null; // the same list, sorted by id; null until it is sorted again after a change
  #preserved = new Map(); // the instances of the list that responses lack, and for how long
  #confirmedAt = null; // when a node last responded
  #storedAt = null; // when a node had confirmed the list from disk, if that is known
  #isOld = false;
  #isDirty = false;
  #writtenAt = -Infinity;
  #schedule = new WriteSchedule();

  constructor(service, settings) {
    this.service = service;
    this.#settings = settings;
  }

  get hasList() {
    return this.source !== 'none';
  }

  /** The instances that stay in the list although they are missing from the last response. */
  get preserved() {
    return [...this.#preserved.keys()].sort(byBytes);
  }

  // -------------------------------------------------------------------------------------- responses

  isSuspicious(response) {
    return isSuspicious(this.#known, this.#preserved, response, this.#isOld);
  }

  /** Drops the instances that the response lacks, if these events explain that. */
  forget(events, response) {
    for (const id of explained(events, this.#known, response)) {
      this.#known.delete(id);
      this.#preserved.delete(id);
      this.#isDirty = true;
      this.#inOrder = null;
    }
  }

  /** Accepts the list of a stream. The tag stays if it is that of the same list, which spares the node a whole one. */
  follow(streamed, now) {
    if (!isSame(streamed, this.lastResponse)) this.tag = '';
    this.accept(new Map(streamed), now);
  }

  /** The last response is still complete. */
  confirm(now) {
    this.#confirmedAt = now;
  }

  /** Replaces the list with the response. If that is suspicious, the instances that it lacks stay until their time is over. */
  accept(response, now) {
    const step = this.#confirmedAt === null ? 0 : Math.min(now - this.#confirmedAt, 2 * this.#settings.pollMs);
    const known = new Map(response);
    const preserved = new Map();
    for (const id of this.isSuspicious(response) ? lostOf(this.#known, response) : []) {
      const endpoint = this.#known.get(id);
      const time = this.#preserved.has(id) ? this.#preserved.get(id) + step : 0;
      if (time >= Math.min(this.#settings.preserveMs || endpoint.leaseMs, PRESERVE_MAX_MS)) continue;
      known.set(id, endpoint);
      preserved.set(id, time);
    }
    this.#preserved = preserved;
    this.hasWarned &&= preserved.size > 0;
    if (!isSame(known, this.#known)) {
      this.#isDirty = true;
      this.#inOrder = null;
    }
    this.#known = known;
    this.wasSeen ||= known.size > 0;
    this.lastResponse = response;
    this.#confirmedAt = now;
    this.source = 'registry';
    this.#isOld = false;
    this.onChange();
  }

  // ------------------------------------------------------------------------------------------- disk

  async read(cache, clock) {
    const name = fileName(this.service);
    const document = await cache.read(name, 'service');
    if (document === null) return;
    const age = typeof document.confirmed_at_ms === 'number' ? clock.wall() - document.confirmed_at_ms : NaN;
    if (age > cache.listAgeMaxMs) return;
    try {
      if (document.service !== this.service) throw new Error('it belongs to another service');
      this.#known = endpointsOf(document);
      this.#inOrder = null;
    } catch (error) {
      cache.ignore(name, error);
      return;
    }
    this.#storedAt = age >= 0 ? clock.now() - age : null;
    this.#isOld = age > OLD_MS;
    this.source = 'disk';
    this.wasSeen = true;
    this.lastResponse = new Map(this.#known);
    this.tag = typeof document.etag === 'string' ? document.etag : '';
    this.onChange();
  }

  /**
   * Whether to write the file now. Services that never had an instance get no file. A list from disk is not written again
   * before a node has confirmed it, or it would look new.
   */
  isWriteDue(now) {
    if (this.#confirmedAt === null) return false;
    const isOutdated = this.wasSeen && this.#confirmedAt > this.#writtenAt && now >= this.#writtenAt + REWRITE_MS;
    return (this.#isDirty || isOutdated) && this.#schedule.isOpen(now);
  }

  /** Whether something has changed since the last write. */
  get isDirty() {
    return this.#isDirty && this.#confirmedAt !== null;
  }

  async write(cache, clock) {
    const now = clock.now();
    const document = {
      service: this.service,
      confirmed_at_ms: Math.floor(clock.wall() - (now - this.#confirmedAt)),
      etag: this.preserved.length ? '' : this.tag,
      instances: this.#sorted().map((one) => one.document),
    };
    this.#writtenAt = now;
    this.#isDirty = false; // a change during the write sets it again
    const isDone = await cache.write(fileName(this.service), 'service', document);
    this.#schedule.wrote(now, isDone);
    if (!isDone) this.#isDirty = true;
  }

  // ---------------------------------------------------------------------------------------- readers

  #sorted() {
    this.#inOrder ??= Object.freeze([...this.#known.values()].sort((a, b) => byBytes(a.id, b.id)));
    return this.#inOrder;
  }

  /** @returns {Listing} */
  listing(now) {
    let [ageMs, state] = [null, this.hasList ? 'cached_only' : 'never'];
    if (this.#confirmedAt !== null) {
      ageMs = now - this.#confirmedAt;
      state = this.isWatched || ageMs <= FRESH_POLLS * this.#settings.pollMs ? 'fresh' : 'stale';
    } else if (this.#storedAt !== null) {
      ageMs = now - this.#storedAt;
    }
    return new Listing({
      service: this.service,
      source: this.source,
      state,
      ageMs: ageMs === null ? null : Math.ceil(ageMs), // rounded up, so that it never contradicts the state
      preserved: this.preserved,
      endpoints: this.#sorted(),
    });
  }
}

function isSame(a, b) {
  if (a.size !== b.size) return false;
  return [...a].every(([id, one]) => b.has(id) && (one === b.get(id) || isDeepStrictEqual(one.document, b.get(id).document)));
}
