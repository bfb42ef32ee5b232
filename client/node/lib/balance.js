/** Picks the endpoint for the next call, and keeps what the client knows from earlier calls. */
import { Call, checkOutcome } from './call.js';
import { NoEndpointError, SettingError } from './errors.js';
import { Evidence } from './evidence.js';
import { Group, keyOf } from './group.js';
import { slotOf } from './hashing.js';
import { History, lengthOf } from './history.js';
import { byBytes } from './listing.js';
import { adaptive, POINTS, pointsAfter } from './policies/adaptive.js';
import { automatic } from './policies/automatic.js';
import { consistentHash } from './policies/consistent_hash.js';
import { leastActive } from './policies/least_active.js';
import { random } from './policies/random.js';
import { roundRobin } from './policies/round_robin.js';
import { Tally } from './reports.js';
import { shown } from './settings.js';
import { shareOf, STEP } from './split.js';

const GROUPS_MAX = 32; // that are remembered; consistent_hash needs 4 MiB for each
const WARM_UP_STEPS = 10;
const [LATE, OVERDUE] = [Math.log(1.5), Math.log(5)]; // for a cancelled call: so many times the usual length

/**
 * Each policy picks a target. It gets a `Choice` of candidates.js, with the `random` number generator, the `evidence`,
 * the `key` of the program, the `credits` of round robin, and whether `automatic` `skipsTurn`.
 */
const POLICIES = {
  automatic,
  least_active: leastActive,
  adaptive,
  consistent_hash: consistentHash,
  round_robin: roundRobin,
  random,
};

/** One process of an endpoint, and what the client knows from its calls. */
class Target {
  history = new History();
  points = POINTS;
  badSlot = null; // of the key of the last measured call, if that was a server error under consistent_hash
  share = null; // while the service has a split
  currentWeight; // less than `weight` during the warm-up
  #joinedAt;
  #stepMs;

  constructor(endpoint, now, warmUpMs) {
    this.endpoint = endpoint;
    this.currentWeight = this.weight;
    this.#joinedAt = now;
    this.#stepMs = warmUpMs / WARM_UP_STEPS;
  }

  get id() {
    return this.endpoint.id;
  }

  /** Endpoints of weight 0 are candidates only if all have it. Then they are equal. */
  get weight() {
    return Math.max(this.endpoint.weight, 1);
  }

  /** Sets `currentWeight`. Returns the time of its next change. */
  warmUp(now) {
    const step = this.#stepMs ? Math.floor((now - this.#joinedAt) / this.#stepMs) + 1 : WARM_UP_STEPS;
    this.currentWeight = (this.weight * Math.min(step, WARM_UP_STEPS)) / WARM_UP_STEPS;
    return step < WARM_UP_STEPS ? this.#joinedAt + step * this.#stepMs : Infinity;
  }

  /** Whether what is known about the calls still holds for these data. */
  isSameProcess(after) {
    const before = this.endpoint;
    const isSame = ['address', 'port', 'securePort'].every((name) => before[name] === after[name]);
    const isUpAgain = before.status !== 'UP' && after.status === 'UP';
    return isSame && !isUpAgain && before.document.incarnation === after.document.incarnation;
  }
}

/** Picks among the endpoints of one service. `update` comes first. */
export class Balancer {
  #clock;
  #random;
  #settings;
  #listing = null;
  #targets = new Map();
  #groups = new Map(); // by the metadata that the program wants
  #credits = new WeakMap();
  #all; // the group of all endpoints
  #hasNewFailure = false; // since the last first attempt of `automatic`
  #position = null; // from 0 to 1; selects the part for a split call
  #tally = new Tally();
  #reporter;

  constructor(settings, clock, random, reporter = null) {
    this.#reporter = reporter;
    this.#clock = clock;
    this.#random = random;
    this.#settings = settings;
    this.#all = this.#groupOf();
  }

  /** Replaces the list. Forgets endpoints that are no longer listed, or are another process. */
  update(listing) {
    const isSame = listing.endpoints === this.#listing?.endpoints;
    this.#listing = listing;
    if (isSame) return;
    const before = this.#targets;
    // The first endpoints need no warm-up: no other one could take their calls.
    const warmUpMs = this.#all.plain.all.length || this.#all.secure.all.length ? this.#settings.warmUpMs : 0;
    this.#targets = new Map();
    for (const endpoint of listing.endpoints) {
      const known = before.get(endpoint.id);
      const target = known?.isSameProcess(endpoint) ? known : new Target(endpoint, this.#clock.now(), warmUpMs);
      const share = shareOf(endpoint.metadata);
      // If a split has changed the weight, the credit of round robin is out of proportion.
      if ((share || target.share) && endpoint.weight !== target.endpoint.weight) this.#credits.delete(target);
      target.endpoint = endpoint;
      target.share = share;
      this.#targets.set(endpoint.id, target);
    }
    for (const group of this.#groups.values()) group.update([...this.#targets.values()]);
  }

  /** Takes each new list, since an endpoint can leave and come back between two calls. */
  follow(listing) {
    if (this.#targets.size) this.update(listing); // else there is nothing to forget
  }

  #groupOf(metadata) {
    if (!metadata && this.#all) return this.#all;
    const key = keyOf(metadata);
    const known = this.#groups.get(key);
    if (known) return known;
    if (this.#groups.size >= GROUPS_MAX) this.#groups = new Map([[keyOf(), this.#all]]);
    const group = new Group(metadata, this.#settings, this.#clock, this.#random);
    group.update([...this.#targets.values()]);
    this.#groups.set(key, group);
    return group;
  }

  /** The endpoint for the next call. Throws NoEndpointError if none can be called. */
  pick(how = {}) {
    return this.#choose(this.#policyOf(how, 'round_robin'), how).target.endpoint;
  }

  /**
   * Begins a call. Throws NoEndpointError if no endpoint can be called. With `tried`, the ids of endpoints to avoid, it
   * returns null instead.
   */
  call(how = {}) {
    const policy = this.#policyOf(how, 'automatic');
    const { target, group } = this.#choose(policy, how);
    return target && this.begin(target, group, policy === 'consistent_hash' ? how.key : null);
  }

  #policyOf({ policy, key = null }, byDefault) {
    if (policy !== undefined) return policy;
    return key === null ? byDefault : 'consistent_hash';
  }

  #choose(policy, { secure, metadata, key, tried = [] }) {
    if (!Object.hasOwn(POLICIES, policy)) {
      throw new SettingError(`there is no policy ${shown(policy)}; use one of ${Object.keys(POLICIES).join(', ')}`);
    }
    const group = this.#groupOf(metadata);
    const candidates = secure ? group.secure : group.plain;
    if (!candidates.all.length && !tried.length) throw new NoEndpointError(group.whyNone(this.#listing, secure));
    const now = this.#clock.now();
    const evidence = new Evidence(group.service, now);
    const skipsTurn = policy === 'automatic' && !tried.length && this.#skipsTurn(evidence);
    const given = { random: this.#random, evidence, key, credits: this.#credits, skipsTurn };
    const ejected = group.ejections.all;
    let choice = candidates.choice(ejected, tried, now);
    if (!choice.pool.usable.length) return { target: null, group };
    const split = secure ? group.secureSplit : group.plainSplit;
    if (split.applies) {
      const { avoided } = choice;
      const part = policy === 'consistent_hash' ? split.owner(key, avoided) : split.partAt(this.#nextPosition(tried), avoided);
      choice = part.choice(ejected, tried, now);
    }
    return { target: POLICIES[policy](Object.assign(given, choice)), group }; // two spreads are slow
  }

  #nextPosition(tried) {
    if (tried.length) return this.#random();
    this.#position = ((this.#position ?? this.#random()) + STEP) % 1;
    return this.#position;
  }

  /** If every second call of a program fails, strict turns would give all of those to one of two endpoints. */
  #skipsTurn(evidence) {
    const skips = this.#hasNewFailure && !evidence.isAtLimit && this.#random() >= 1 / 3;
    this.#hasNewFailure = false;
    return skips;
  }

  /** What the client knows about an endpoint; undefined if it is not listed. */
  target(id) {
    return this.#targets.get(id);
  }

  /** Begins a call to this target. Only a call of consistent_hash has a `key`. */
  begin(target, group = this.#all, key = null) {
    const began = this.#clock.now();
    const { history } = target;
    let status = 0; // while the call waits for a response
    const measure = (now) => {
      history.unanswered = 0;
      if (status === 429 || status === 503) group.service.refusedAt = now;
      if (status >= 400) return; // a quick refusal says nothing about speed
      history.addLength(lengthOf(now - began), now);
      group.service.addLength(history.lastLength);
    };
    const responded = (given) => {
      if (status) return;
      status = given >= 200 ? given : 101;
      history.stopWaiting();
      if (status >= 200) measure(this.#clock.now());
    };
    const end = (outcome) => {
      const now = this.#clock.now();
      history.inFlight -= 1;
      if (!status) history.stopWaiting();
      if (!status && outcome === 'success') measure(now);
      const isImpatient = !status && outcome === 'cancelled' && group.service.length.count;
      const excess = isImpatient ? lengthOf(now - began) - group.service.length.value : 0;
      if (excess > LATE && excess <= OVERDUE) history.addResult(true, now);
      this.#record(target, excess > OVERDUE ? 'timeout' : outcome, status, now, key);
    };
    history.begin(began);
    return new Call(target.endpoint, end, responded);
  }

  /** Records how a call ended that began with `pick`. Ignores endpoints that are not listed. */
  report(id, outcome) {
    checkOutcome(outcome);
    const target = this.#targets.get(id);
    if (target) this.#record(target, outcome, 0, this.#clock.now());
  }

  #record(target, outcome, status, now, key = null) {
    if (outcome === 'caller_error' || outcome === 'cancelled') return;
    const { history } = target;
    const isSuccess = outcome === 'success' || outcome === 'rejected';
    if (!isSuccess) this.#hasNewFailure = true;
    if (target.share && this.#reporter) {
      this.#tally.count(target.share.version, !isSuccess);
      this.#reporter.notify(this, false);
    }
    history.addResult(!isSuccess || status === 429, now);
    history.endedAt = now;
    history.hasRefused = outcome !== 'success' || status >= 400;
    target.points = pointsAfter(target.points, outcome);
    const slot = outcome === 'server_error' && key !== null ? slotOf(key) : null;
    if (slot !== null && slot === target.badSlot) return; // one bad key must not eject its owners one after another
    target.badSlot = slot;
    for (const group of this.#groups.values()) {
      if (group.ejections.record(target, isSuccess, now) && group === this.#all) this.#reporter?.notify(this, true);
    }
  }

  /** What the nodes should learn about this service now, or null. */
  takeReport() {
    const avoided = this.#all.ejections.avoided(this.#clock.now()).map((one) => one.id);
    const hasSplit = this.#targets.values().some((one) => one.share);
    return this.#tally.take(this.#listing.service, avoided, hasSplit);
  }

  /** The ids of the ejected endpoints, sorted. */
  ejected() {
    return [...this.#all.ejections.all].map((one) => one.id).sort(byBytes);
  }
}
