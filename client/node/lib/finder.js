/** Finds services: one task for each service polls it, and one more discovers nodes. Both write cache files. */
import { Balancer } from './balance.js';
import { backOff, Latch, Pause, uniform } from './clock.js';
import { NODES_FILE, WriteSchedule } from './cache.js';
import { ClosedError, LimitError, MusterError } from './errors.js';
import { RetryBudget } from './fetch.js';
import { weightOf } from './listing.js';
import { poll } from './poller.js';
import { Reporter } from './reports.js';
import { SERVICES_MAX, serviceKey, shown } from './settings.js';
import { Subscriptions } from './subscriptions.js';
import { View } from './view.js';
import { Watcher } from './watcher.js';

const POLLS_AT_ONCE = 8; // this also limits the connections of a client with many services
const COLLECT_MS = 100; // the services that a program begins to use within this time are added to the stream together
const IDLE_MS = 600_000; // a service that was not used for this time may be dropped for another one
const LAST_WRITES_MS = 1000; // the longest time that the end of the program waits for the disk

class PolledService {
  /** Opens when a node has responded, or when `find` must no longer wait for one. */
  listReady = new Latch();
  isDropped = false;
  #checked = null; // the endpoints whose weights were checked last
  #hasWarned = false;

  constructor(service, { settings, clock, random, log }, reporter) {
    this.service = service;
    this.began = clock.now();
    this.askedAt = this.began;
    this.view = new View(service, settings);
    this.balancer = new Balancer(settings, clock, random, reporter);
    this.retries = new RetryBudget();
    this.pause = new Pause(clock);
    this.subscriptions = new Subscriptions(() => this.view.listing(clock.now()), log);
    this.view.onChange = () => {
      this.balancer.follow(this.view.listing(clock.now()));
      this.subscriptions.notify();
    };
  }

  /** Warns of the first weight that cannot be read. */
  checkWeights({ endpoints }, log) {
    if (this.#hasWarned || endpoints === this.#checked) return;
    this.#checked = endpoints;
    const wrong = endpoints.find((one) => weightOf(one.metadata) === null);
    if (!wrong) return;
    this.#hasWarned = true;
    const what = `the weight ${shown(wrong.metadata.weight)} of ${shown(wrong.id)} in ${this.service}`;
    log(new MusterError(`${what} cannot be read, and counts as 100; register a whole number from 0 to 10000`));
  }
}

/** Finds all services of a client. Its tasks run until `stop`. */
export class Finder {
  /** Resolved when the nodes have been read from disk. */
  ready;
  #parts;
  #settings;
  #caller;
  #cache;
  #clock;
  #warn;
  #services = new Map();
  #tasks = new Set();
  #polls = 0; // the number of running polls
  #waiting = []; // {polled, go}: services whose poll waits for others
  #isStopped = false;
  #discoveryPause;
  #isDiscovering = false;
  #nodesDirty = false;
  #nodesSchedule = new WriteSchedule();
  #watcher;
  #reporter;
  #willWatch = false; // whether the watcher will open a stream for new services soon
  #isWatching = false;

  constructor(parts) {
    this.#parts = parts;
    this.#settings = parts.settings;
    this.#caller = parts.caller;
    const views = () => new Map([...this.#services].map(([key, { view }]) => [key, view]));
    this.#watcher = new Watcher(parts, views, () => this.#discoveryPause.wake());
    this.#reporter = new Reporter((path, document) => parts.caller.postHint(path, document), parts.clock);
    this.#cache = parts.cache;
    this.#clock = parts.clock;
    this.#warn = parts.warn;
    this.#discoveryPause = new Pause(parts.clock);
    this.ready = this.#readNodes();
    this.#caller.onResponse = () => this.#onResponse();
    this.#caller.listAges = () => [...views().values()].map((view) => view.listing(this.#clock.now()).ageMs);
  }

  async #readNodes() {
    await this.#cache.sweep();
    const stored = await this.#cache.read(NODES_FILE, 'nodes');
    this.#caller.nodes.discover(stored?.nodes);
  }

  /**
   * Resolves to the current list, the balancer that has it, and the retry budget. The first call for a service waits
   * for the first poll, within limits.
   */
  async find(service) {
    const polled = this.#services.get(service) ?? this.#serviceOf(service);
    polled.askedAt = this.#clock.now();
    await polled.firstPoll;
    const { view, balancer, retries } = polled;
    const listing = view.listing(this.#clock.now());
    polled.checkWeights(listing, this.#parts.log);
    balancer.update(listing);
    return { listing, balancer, retries };
  }

  /** Follows a service for a callback. Returns a function that ends the subscription. */
  subscribe(service, callback) {
    if (this.#isStopped) throw new ClosedError('this client is closed; create a new one to follow services');
    return this.#serviceOf(service).subscriptions.add(callback);
  }

  #serviceOf(name) {
    const key = serviceKey(name);
    if (this.#services.has(key)) return this.#services.get(key);
    if (this.#isStopped) throw new ClosedError('this client is closed; create a new one to find services');
    if (this.#services.size >= SERVICES_MAX) this.#makeRoom();
    if (this.#services.size >= SERVICES_MAX) {
      throw new LimitError(`a client finds at most ${SERVICES_MAX} services; use a second client`);
    }
    const polled = new PolledService(key, this.#parts, this.#reporter);
    this.#services.set(key, polled);
    polled.firstPoll = this.#firstPoll(polled);
    this.watchSoon();
    return polled;
  }

  /** Opens a stream soon, with the services and the own names that the program has by then. */
  watchSoon() {
    if (!this.#services.size || !this.#settings.watch || !this.#caller.canOpen || this.#willWatch) return;
    this.#willWatch = true;
    this.#clock.after(COLLECT_MS, () => this.#watch());
  }

  #watch() {
    this.#willWatch = false;
    if (this.#isWatching) this.#watcher.reopen();
    else this.#run(this.#watcher.run());
    this.#isWatching = true;
  }

  /** Whether a stream of changes works. */
  get isWatching() {
    return this.#watcher.node !== null;
  }

  /** Drops services that were not used for 10 minutes, or never had an instance. */
  #makeRoom() {
    for (const [key, polled] of this.#services) {
      if (!polled.subscriptions.isEmpty) continue;
      const isUnknown = polled.listReady.isOpen && !polled.view.wasSeen;
      if (!isUnknown && this.#clock.now() < polled.askedAt + IDLE_MS) continue;
      this.#services.delete(key);
      polled.isDropped = true;
      polled.pause.wake();
    }
  }

  async #firstPoll(polled) {
    await this.ready;
    await polled.view.read(this.#cache, this.#clock);
    const { connectTimeoutMs, readyTimeoutMs } = this.#settings;
    const left = polled.began + readyTimeoutMs - this.#clock.now();
    this.#run(this.#keepPolling(polled));
    // A list from disk may be outdated, so the registry gets some time to replace it.
    await polled.listReady.within(this.#clock, polled.view.hasList ? Math.min(connectTimeoutMs, left) : left);
  }

  /** Tells all tasks to end. Does not wait for their requests. */
  stop() {
    this.#reporter.stop();
    this.#isStopped = true;
    this.#watcher.stop();
    this.#discoveryPause.wake();
    for (const polled of this.#services.values()) {
      polled.pause.wake();
      polled.listReady.open();
      polled.subscriptions.clear();
    }
    this.#waiting.splice(0).forEach(({ go }) => go());
  }

  /** Resolves when all tasks have ended and all changes are on disk, but after LAST_WRITES_MS at the latest. */
  async stopped() {
    const ended = new Latch();
    this.#finish().finally(ended.open);
    await ended.within(this.#clock, LAST_WRITES_MS);
  }

  async #finish() {
    await Promise.all(this.#tasks);
    for (const { view } of this.#services.values()) {
      if (view.isDirty) await view.write(this.#cache, this.#clock);
    }
    await this.#writeNodes(true);
  }

  #run(task) {
    const kept = task
      .catch((error) => this.#warn(new MusterError(`an internal error ended a task of the client: ${error.message}; create a new client`)))
      .finally(() => this.#tasks.delete(kept));
    this.#tasks.add(kept);
  }

  // ---------------------------------------------------------------------------------------- polling

  async #keepPolling(polled) {
    for (let polls = 0; !this.#isStopped && !polled.isDropped; polls += 1) {
      if (!polled.view.isWatched) await this.#pollInTurn(polled);
      const due = this.#clock.now() + this.#pauseOf(polled, polls);
      if (polled.view.isWriteDue(this.#clock.now())) await polled.view.write(this.#cache, this.#clock);
      await polled.pause.rest(due - this.#clock.now());
    }
  }

  /** How long to wait before the next poll. The wait is short while the program waits for its first list. */
  #pauseOf({ view, began, listReady }, polls) {
    const { pollMs, retryMs, readyTimeoutMs } = this.#settings;
    const { random } = this.#parts;
    const soon = backOff(random, retryMs, polls, pollMs);
    if (!view.hasList && this.#clock.now() + soon < began + readyTimeoutMs) return soon;
    listReady.open();
    return pollMs * uniform(random, 0.8, 1.2);
  }

  async #pollInTurn(polled) {
    if (this.#polls < POLLS_AT_ONCE) this.#polls += 1;
    else await new Promise((go) => this.#waiting.push({ polled, go }));
    try {
      if (!this.#isStopped) await poll(this.#parts, polled.view, () => this.#isStopped);
      polled.listReady.open();
    } catch (error) {
      if (!(error instanceof MusterError)) this.#warn(new MusterError(`the list of ${polled.service} was not updated: ${error.message}`));
    }
    const first = this.#waiting.findIndex((one) => !one.polled.view.hasList); // the program waits for these
    const [next] = this.#waiting.splice(Math.max(first, 0), 1);
    if (next) next.go();
    else this.#polls -= 1;
  }

  // ------------------------------------------------------------------------------------------ nodes

  #onResponse() {
    if (this.#isDiscovering || this.#isStopped) return;
    this.#isDiscovering = true;
    this.#run(this.#discoverNodes());
  }

  async #discoverNodes() {
    while (!this.#isStopped) {
      const { peersMs, pollMs } = this.#settings;
      const how = { kinds: ['forbidden'], giveUp: () => this.#isStopped }; // a token without the role `read` discovers no nodes
      const response = await this.#caller.ask('GET', '/v1/peers', how).catch(() => null);
      if (response && !response.isIsolated) this.#watcher.responded(response.node);
      if (response && this.#caller.nodes.discover(response.document?.nodes, [response.node])) this.#nodesDirty = true;
      const period = response ? peersMs : Math.min(pollMs, peersMs);
      await this.#writeNodes(false);
      await this.#discoveryPause.rest(period * uniform(this.#parts.random, 0.8, 1.2));
    }
  }

  async #writeNodes(atOnce) {
    const now = this.#clock.now();
    if (!this.#nodesDirty || !(atOnce || this.#nodesSchedule.isOpen(now))) return;
    this.#nodesDirty = !(await this.#cache.write(NODES_FILE, 'nodes', {}));
    this.#nodesSchedule.wrote(now, !this.#nodesDirty);
  }
}
