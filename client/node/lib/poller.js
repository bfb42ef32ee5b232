/**
 * Asks the nodes for the instances of a service, and decides which response becomes the new list. docs/client-contract.md
 * has the rules for suspicious responses.
 */
import { MusterError } from './errors.js';
import { endpointsOf } from './listing.js';

const EVENTS_LIMIT = 1000;
const EVENT_PAGES_MAX = 20; // each with up to EVENTS_LIMIT events

/** Updates a view at each poll. All state is in the view. */
export class Poller {
  #caller;
  #clock;
  #warn;
  #giveUp;

  constructor({ caller, clock, warn }, giveUp) {
    this.#caller = caller;
    this.#clock = clock;
    this.#warn = warn;
    this.#giveUp = giveUp;
  }

  /**
   * Asks for the list and updates the view. Rejects if no node responds. If a stream has begun to send the list meanwhile,
   * the response is ignored.
   */
  async poll(view) {
    const { response, endpoints } = await this.#ask(view, { tag: view.tag });
    this.#caller.counts.polls += 1;
    if (response.status === 304) this.#caller.counts.not_modified += 1;
    else view.tag = tagOf(response);
    const accepted = await this.#resolve(view, response, endpoints);
    if (view.isWatched) {
      view.tag = '';
      return;
    }
    const before = view.preserved.length;
    if (accepted) view.accept(accepted, this.#clock.now());
    else view.preserve(endpoints, this.#clock.now());
    if (view.preserved.length > before) {
      this.#warn(
        new MusterError(
          `preserving ${view.preserved.length} instances of ${view.service}: ${response.node} no longer lists them, ` +
            'and no node knows why',
        ),
      );
    }
  }

  /**
   * Updates the views with the lists of a stream. A service whose list is suspicious is still polled.
   * @param {Map<string, import('./view.js').View>} views
   * @param {import('./watched.js').WatchedLists} watched
   * @param {Map<string, any[]>} changes the events of the lists that have changed
   */
  follow(views, watched, changes) {
    const now = this.#clock.now();
    for (const [service, endpoints] of watched.lists) {
      const view = views.get(service);
      if (!view) continue;
      if (view.isWatched && !changes.has(service)) {
        view.confirm(now);
        continue;
      }
      view.forget(changes.get(service) ?? [], endpoints);
      const isSuspicious = view.isSuspicious(endpoints);
      view.isWatched = watched.isProven && !isSuspicious;
      if (isSuspicious) continue;
      view.accept(new Map(endpoints), now);
      view.tag = '';
    }
  }

  /**
   * Returns the endpoints that become the list. Returns null if the client must preserve the instances that the
   * response lacks.
   */
  async #resolve(view, response, endpoints) {
    if (!view.isSuspicious(endpoints)) return endpoints;
    const asked = this.#clock.now();
    await this.#forgetRemoved(view, response.node, endpoints);
    if (!view.isSuspicious(endpoints)) return endpoints;
    const other = await this.#ask(view, { without: [response.node], attempts: 1 }).catch(() => null);
    if (!other || other.response.isIsolated) return null;
    if (view.isSuspicious(other.endpoints)) {
      await this.#forgetRemoved(view, other.response.node, other.endpoints);
      if (!view.isSuspicious(endpoints)) return endpoints;
      if (view.isSuspicious(other.endpoints)) return null;
    }
    this.#warn(
      new MusterError(
        `sending no requests to ${response.node} for a while: it lacks instances of ${view.service} that ` +
          `${other.response.node} has`,
      ),
    );
    this.#caller.nodes.failed(response.node, asked);
    view.tag = tagOf(other.response);
    return other.endpoints;
  }

  async #ask(view, how) {
    const found = new Map(); // the endpoints of each response that was checked; `ask` returns one of these responses
    const check = (response) => {
      try {
        if (response.status === 200) found.set(response, endpointsOf(response.document));
        else if (response.status !== 304) return `responded with ${response.status} to a request for a list`;
        return null;
      } catch (error) {
        return error.message;
      }
    };
    const confirmed = view.lastResponse; // by a 304
    const response = await this.#caller.ask('GET', `/v1/services/${encodeURIComponent(view.service)}`, {
      kinds: ['unknown-service'],
      check,
      giveUp: this.#giveUp,
      ...how,
    });
    return { response, endpoints: response.status === 304 ? confirmed : (found.get(response) ?? new Map()) };
  }

  /** Asks the node for events, and forgets the missing instances that were removed on purpose. */
  async #forgetRemoved(view, node, endpoints) {
    try {
      const newest = await this.#events(view, node);
      view.forget(newest.events, endpoints);
      const named = new Set(newest.events.map((event) => event?.id));
      if (newest.events.length < EVENTS_LIMIT || view.lost(endpoints).every((id) => named.has(id))) return;
      view.forget(await this.#allEvents(view, node), endpoints);
    } catch (error) {
      if (!(error instanceof MusterError)) throw error; // if the node sends no events, the reason stays unknown
    }
  }

  /** All events, the oldest first. Rejects if there are too many, because the latest ones would be missing. */
  async #allEvents(view, node) {
    const all = [];
    for (let page = 0, after = 0; page < EVENT_PAGES_MAX; page += 1) {
      const { events, next } = await this.#events(view, node, `&after=${after}`);
      all.push(...events);
      if (events.length < EVENTS_LIMIT) return all;
      after = next;
    }
    throw new MusterError(`${node} has too many events of ${view.service}`);
  }

  async #events(view, node, after = '') {
    const path = `/v1/events?service=${encodeURIComponent(view.service)}&limit=${EVENTS_LIMIT}${after}`;
    const { document } = await this.#caller.ask('GET', path, { only: node, giveUp: this.#giveUp });
    return { events: Array.isArray(document?.events) ? document.events : [], next: document?.next };
  }
}

/** Returns the tag for the next request. It is empty if the service is unknown. */
function tagOf(response) {
  const tag = response.status === 200 ? response.headers.etag : '';
  return typeof tag === 'string' ? tag : '';
}
