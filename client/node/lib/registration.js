/** Registers one instance, renews its lease, and cancels it at the end. A task of its own sends all requests. */
import { EventEmitter } from 'node:events';
import { choose, connectError, openPort } from './address.js';
import { accepted } from './caller.js';
import { backOff, Latch, Pause, uniform } from './clock.js';
import { MusterError, RefusedError, UnavailableError } from './errors.js';
import { number, statusOf } from './settings.js';

/** States in which a registration no longer has its id. It may get it back unless it is refused, or has left. */
export const FINAL = ['refused', 'replaced', 'cancelled'];
const FORGOTTEN = ['unknown-instance', 'cancelled'];
const GONE = ['unknown-instance', 'stale-incarnation', 'cancelled'];
const MAY_RETURN = ['registered', 'left', 'evicted']; // what has become of a replacement
const INTERVAL_MS = 30_000; // used until a response sets the interval
const LEASE_MS = 90_000; // the default of the nodes
const SHORTEST_INTERVAL_MS = 1000;
const RESTORE_MS = 3_600_000; // for how long an operator can undo a cancel

/**
 * Starts the task of a registration. Resolves when its state is no longer `registering`, or after `readyTimeoutMs`.
 * @type {(registration: Registration, ready: Promise<void>) => Promise<void>}
 */
export let begin;

/**
 * Ends the wait of a registration that has lost its id, and may return. Does nothing to others.
 * @type {(registration: Registration) => void}
 */
export let stopWaiting;

/**
 * One instance that this program registered. A single task sends all requests, one after another, so that the cancel is
 * always the last one. Emits `state` with the new state.
 */
export class Registration extends EventEmitter {
  #parts;
  #settings;
  #caller;
  #clock;
  #path;
  #fields;
  #state = 'registering';
  #wanted;
  #acknowledged = null;
  #incarnation;
  #wasAccepted = false; // whether any node has accepted the registration
  #intervalMs = INTERVAL_MS;
  #renewalMs = Infinity; // how long a request may take at all nodes together, so that the lease holds
  #nextHeartbeat = 0;
  #failures = 0;
  #leaving = null; // {drain, at, end}: the drain time; when to send the cancel; when to give up
  #stopBy = null; // when to stop trying to cancel
  #isConfirmed = false;
  #renewals = 0;
  #error = null;
  #address = null;
  #workers; // null unless this process is a worker of a cluster
  #hasJoined = false; // whether it has taken the incarnation of other workers
  #yields = false; // whether other workers serve while this one starts, so that it only renews
  #isLeftToOthers = false; // whether this worker has left, and the others keep the registration
  #waits = false; // whether it is replaced, or someone else has cancelled it, and it may return
  #restorableUntil = 0;
  #freeSince = Infinity; // since when the nodes have said that nobody has the id
  #ports;
  #openAt = null; // the port whose being open let it return
  #pause;
  #settled = new Latch(); // opens when the state is no longer `registering`
  #ended = new Latch();

  /** Made by `Client.register`. */
  constructor(parts, { service, instance, status, fields, incarnation, workers = null }) {
    super();
    this.service = service;
    this.instance = instance;
    this.#parts = parts;
    this.#settings = parts.settings;
    this.#caller = parts.caller;
    this.#clock = parts.clock;
    this.#path = `/v1/services/${encodeURIComponent(service)}/instances/${encodeURIComponent(instance)}`;
    this.#fields = fields;
    this.#ports = portsIn(fields);
    this.#wanted = statusOf(status);
    this.#incarnation = incarnation;
    this.#workers = workers;
    this.#pause = new Pause(parts.clock);
  }

  /** `registering`, `registered`, `refused`, `replaced` or `cancelled`. */
  get state() {
    return this.#leaving === null ? this.#state : 'cancelled';
  }

  get #isOver() {
    return FINAL.includes(this.#state) && !this.#waits;
  }

  /** The status that was set last. */
  get status() {
    return this.#wanted;
  }

  /** The last status that a node accepted, or null. */
  get acknowledged() {
    return this.#acknowledged;
  }

  /** The incarnation of this registration; null while the node still has to choose it. */
  get incarnation() {
    return this.#incarnation;
  }

  /** The address that the node recorded, or null. */
  get address() {
    return this.#address;
  }

  /** Acknowledged heartbeats of this registration. */
  get renewals() {
    return this.#renewals;
  }

  /** The last error, or null. */
  get error() {
    return this.#error;
  }

  /** Sets the status. The client sends it until a node accepts it. While `replaced` or `cancelled`, it only keeps it for a return. */
  setStatus(status) {
    const wanted = statusOf(status);
    if (this.#leaving || this.#isOver) return;
    this.#wanted = wanted;
    this.#pause.wake();
  }

  /** Sets the status UP: the instance is ready for calls. */
  up() {
    this.setStatus('UP');
  }

  /**
   * Sets the status OUT_OF_SERVICE, waits for `drainMs`, and then cancels the registration. Resolves when that is done:
   * to true if a node accepted the cancel. A second call can only shorten the drain.
   * @param {{drainMs?: number}} how
   * @returns {Promise<boolean>}
   */
  async cancel({ drainMs = this.#settings.drainMs } = {}) {
    const drain = number('drainMs', drainMs);
    if (!this.#isOver) this.#leave(drain);
    this.#pause.wake();
    await this.#ended.within(this.#clock, drain + this.#settings.stopTimeoutMs + this.#settings.requestTimeoutMs);
    return this.#isConfirmed;
  }

  #leave(drain) {
    const before = this.state;
    const { stopTimeoutMs } = this.#settings;
    const end = this.#clock.now() + drain + stopTimeoutMs;
    if (this.#leaving === null) {
      this.#leaving = { drain, at: Infinity, end };
      this.#failures = 0;
      this.#isLeftToOthers = this.#workers?.leave(this.#incarnation ?? 0) ?? false;
      if (drain > 0 && !this.#isLeftToOthers) this.#wanted = 'OUT_OF_SERVICE';
    }
    this.#leaving.drain = Math.min(this.#leaving.drain, drain);
    this.#leaving.end = Math.min(this.#leaving.end, end);
    this.#leaving.at = Math.min(this.#leaving.at, this.#leaving.end - stopTimeoutMs / 2);
    if (drain === 0 || this.#isLeftToOthers || this.#acknowledged === this.#wanted) this.#drainFromNow();
    this.#emitState(before);
  }

  #drainFromNow() {
    this.#leaving.at = Math.min(this.#leaving.at, this.#clock.now() + this.#leaving.drain);
  }

  // --------------------------------------------------------------------------------------- the task

  static {
    begin = async (registration, ready) => {
      registration.#run(ready);
      await registration.#settled.within(registration.#clock, registration.#settings.readyTimeoutMs);
    };
    stopWaiting = (registration) => {
      if (registration.#waits) registration.cancel({ drainMs: 0 });
    };
  }

  async #run(ready) {
    this.#workers?.share(0);
    if (!this.#adopt(0)) this.#workers?.share(this.#incarnation);
    await ready;
    for (let delay = 0; delay !== null;) {
      try {
        delay = await this.#step();
      } catch (error) {
        delay = Math.min(this.#backOff(error), this.#untilCancel());
      }
      if (delay > 0) await this.#pause.rest(delay);
    }
    this.#ended.open();
  }

  /**
   * Sends the request that is due. Resolves to the milliseconds until the next one, or to null when the registration
   * has ended.
   */
  async #step() {
    if (this.#waits && this.#leaving) this.#finish('cancelled');
    if (this.#isOver) return null;
    if (this.#isLeftToOthers) {
      // It serves during the drain, in case the others are leaving too.
      if (this.#untilCancel() > 0) return this.#untilCancel();
      this.#finish('cancelled');
      return null;
    }
    if (this.#waits && this.#state === 'cancelled') return this.#askIfRestored();
    try {
      if (this.#untilCancel() === 0) return await this.#delete();
      if (this.#waits) await this.#askForId();
      else if (this.#yields) await this.#yield();
      else if (this.#state !== 'registered') await this.#register();
      else if (this.#wanted !== this.#acknowledged || this.#clock.now() >= this.#nextHeartbeat) await this.#renew();
      this.#failures = 0;
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      return this.#afterRefusal(error);
    }
    if (this.#waits) return this.#leaving ? 0 : this.#nextInterval();
    if (this.#state !== 'registered' || this.#wanted !== this.#acknowledged) return 0;
    return Math.min(Math.max(this.#nextHeartbeat - this.#clock.now(), 0), this.#untilCancel());
  }

  #afterRefusal(error) {
    if (this.#adopt(this.#incarnation)) return 0;
    if ((this.#wasAccepted || this.#hasJoined) && MAY_RETURN.includes(error.replacement)) {
      this.#beginToWait('a later process has registered the same id');
      return 0;
    }
    let state = this.#waits ? 'replaced' : ({ 409: 'replaced', 410: 'cancelled' }[error.status] ?? 'refused');
    if (['cancelled', 'restored'].includes(error.replacement)) state = 'cancelled';
    this.#restorableUntil = this.#clock.now() + RESTORE_MS;
    this.#finish(state, error, state === 'cancelled' && this.#wasAccepted && !this.#leaving);
    if (!this.#waits) return null;
    return error.replacement === 'restored' ? 0 : this.#nextInterval();
  }

  #nextInterval() {
    return this.#intervalMs * uniform(this.#parts.random, 0.7, 1);
  }

  /** Returns to the registry if an operator has undone the cancel. Its result is that of `#step`. */
  async #askIfRestored() {
    if (this.#clock.now() >= this.#restorableUntil) {
      this.#finish('cancelled');
      return null;
    }
    if (this.#adopt(this.#incarnation)) return 0;
    try {
      const { status, document } = await this.#ask('PUT', `/renew${this.#fence()}`, undefined, { kinds: GONE });
      if ([409, 410].includes(status) && document.replacement === 'restored' && !this.#leaving) {
        this.#openAt = null;
        this.#yields = false;
        await this.#register(document.next_incarnation ?? this.#incarnation);
      }
    } catch (error) {
      if (!(error instanceof RefusedError || error instanceof UnavailableError)) throw error;
    }
    return this.#waits && !this.#leaving ? this.#nextInterval() : 0;
  }

  #beginToWait(why) {
    this.#setState('replaced');
    this.#wasAccepted = true; // perhaps from another worker
    this.#waits = true;
    this.#yields = false;
    this.#freeSince = Infinity;
    const next = 'It may register again once the id is free and its port is open';
    this.#error = new MusterError(`${this.instance} of ${this.service} is replaced: ${why}. ${next}`);
    this.#parts.log(this.#error);
  }

  /** Asks what has become of the replacement, and returns to the registry if the contract allows that. */
  async #askForId() {
    if (this.#adopt(this.#incarnation)) return;
    const response = await this.#ask('PUT', `/renew${this.#fence()}`, undefined, { kinds: GONE });
    const { replacement, next_incarnation: next = this.#incarnation } = response.document ?? {};
    if (![...MAY_RETURN, 'unknown'].includes(replacement)) {
      accepted(response); // throws, unless the node has this incarnation after all
      this.#setState('registering');
      return;
    }
    const now = this.#clock.now();
    this.#freeSince = replacement === 'registered' ? Infinity : Math.min(this.#freeSince, now);
    const letsOthersFirst = replacement === 'unknown' || this.#wanted === 'STARTING';
    // A worker that has only renewed was told neither its lease nor its address.
    const leaseMs = this.#renewalMs === Infinity ? LEASE_MS : this.#renewalMs + this.#intervalMs;
    if (now < this.#freeSince + (letsOthersFirst ? leaseMs : 0)) return;
    const { connectTimeoutMs } = this.#settings;
    const { address } = await choose(this.#address ?? this.#fields.address, this.#caller.nodes.home, connectTimeoutMs);
    this.#openAt = await openPort(address, this.#ports, connectTimeoutMs);
    if ((this.#openAt || !this.#ports.length) && !this.#leaving) await this.#register(next);
  }

  /** The port that let it return may have been another process's. Resolves to whether it has closed. */
  async #withdrawIfClosed() {
    if ((await connectError(this.#openAt, this.#settings.connectTimeoutMs))?.code !== 'ECONNREFUSED') return false;
    await this.#ask('DELETE', this.#fence(), undefined, { kinds: GONE });
    this.#incarnation -= 1; // the nodes then tell of this one as of a replacement
    this.#workers?.share(this.#incarnation);
    this.#beginToWait('its port has closed');
    return true;
  }

  /** The milliseconds until the cancel is due. An instance that no node has accepted is cancelled at once. */
  #untilCancel() {
    if (this.#leaving === null) return Infinity;
    return this.#wasAccepted ? Math.max(this.#leaving.at - this.#clock.now(), 0) : 0;
  }

  #backOff(error) {
    this.#error = error instanceof MusterError ? error : new MusterError(`an internal error: ${error.message}; the client tries again`);
    const wait = backOff(this.#parts.random, this.#settings.retryMs, this.#failures, this.#intervalMs / 3);
    this.#failures += 1;
    return wait;
  }

  #setState(state) {
    const before = this.state;
    this.#state = state;
    this.#waits = false;
    if (state !== 'registering') this.#settled.open();
    this.#emitState(before);
  }

  #emitState(before) {
    // The listeners run later, so that an error in one of them does not end the task.
    if (this.state !== before) process.nextTick(() => this.emit('state', this.state));
  }

  /** Takes the incarnation of the other workers if it is newer than this one, and returns whether it did. */
  #adopt(own) {
    const shared = this.#workers?.newest() ?? 0;
    if (shared <= own) return false;
    this.#workers.share(shared);
    this.#incarnation = shared;
    this.#hasJoined = true;
    this.#yields = this.#wanted === 'STARTING';
    this.#intervalMs = SHORTEST_INTERVAL_MS; // only the response to a registration has the interval
    this.#setState('registering');
    return true;
  }

  /** Only renews, since STARTING would stop the calls to all workers. Ends with another status, or an unknown instance. */
  async #yield() {
    const isStarting = this.#wanted === 'STARTING';
    this.#yields = isStarting && (await this.#ask('PUT', `/renew${this.#fence()}`, undefined, { kinds: GONE })).status < 400;
    if (this.#yields) this.#acknowledge('STARTING');
    this.#setState(this.#yields ? 'registered' : 'registering');
  }

  #finish(state, error = null, waits = false) {
    if (!waits) this.#workers?.leave();
    if (error) {
      this.#error = error;
      const tell = this.#wasAccepted ? this.#parts.log : this.#parts.warn; // else `register` rejects, or has warned
      tell(new MusterError(`${this.instance} of ${this.service} is ${state}: ${error.message}`));
    }
    this.#setState(state);
    this.#waits = waits;
  }

  /**
   * Sends a request. If the cancel becomes due meanwhile, the request is not repeated at another node. While the
   * instance leaves, the deadline of the request keeps half of `stopTimeoutMs` free for the cancel.
   */
  #ask(method, part, document, how = {}) {
    const giveUp = () => this.#untilCancel() === 0;
    const { stopTimeoutMs } = this.#settings;
    const deadline = this.#leaving
      ? Math.min(this.#clock.now() + stopTimeoutMs, this.#leaving.end - stopTimeoutMs / 2)
      : this.#clock.now() + this.#renewalMs;
    return this.#caller.ask(method, this.#path + part, { document, giveUp, deadline, ...how });
  }

  async #register(returnsAs = null) {
    const onlyIfFree = returnsAs && { tag: '*', kinds: [...GONE, 'precondition-failed'] };
    const status = this.#wanted;
    const document = { ...this.#fields, status };
    if (this.#incarnation !== null) document.incarnation = returnsAs ?? this.#incarnation;
    if (document.address === undefined) {
      const { address } = await choose(null, this.#caller.nodes.home, this.#settings.connectTimeoutMs);
      if (address) document.address = address;
      if (this.#untilCancel() === 0) return;
    }
    const isFirst = !this.#wasAccepted && this.#incarnation !== null;
    const kinds = isFirst ? ['stale-incarnation', 'cancelled'] : [];
    const response = await this.#ask('PUT', '', document, { read: withLease, kinds, ...onlyIfFree });
    if (response.status >= 400 && isFirst) {
      this.#afterStaleStart(response);
      return;
    }
    if (response.status >= 300) return; // another process was quicker
    if (returnsAs) {
      this.#incarnation = returnsAs;
      if (!this.#leaving) this.#workers?.share(returnsAs);
      this.#parts.log(new MusterError(`${this.instance} of ${this.service} is registered again`));
    }
    this.#caller.counts.registrations += 1;
    this.#ports = portsIn(response.document);
    this.#address = response.document.address ?? null;
    if (this.#incarnation === null) this.#workers?.share(response.document.incarnation);
    this.#incarnation ??= response.document.incarnation ?? null;
    this.#intervalMs = 1000 * response.document.lease.interval_s;
    const duration = response.document.lease.duration_s;
    if (Number.isInteger(duration)) this.#renewalMs = Math.max(1000 * duration - this.#intervalMs, this.#intervalMs);
    this.#acknowledge(status);
    this.#setState('registered');
  }

  /** The wall clock was set back, so the node chooses the incarnation. Throws if the other workers are replaced. */
  #afterStaleStart(response) {
    if (this.#adopt(this.#incarnation)) return;
    if (this.#hasJoined && MAY_RETURN.includes(response.document.replacement)) accepted(response);
    this.#incarnation = response.document.next_incarnation ?? null;
    if (this.#incarnation && !this.#leaving) this.#workers?.share(this.#incarnation);
  }

  /** Sends the status if no node has accepted it, else a heartbeat. */
  async #renew() {
    if (this.#openAt && this.#wanted === 'UP' && (await this.#withdrawIfClosed())) return;
    const status = this.#wanted;
    const document = { status, incarnation: this.#incarnation ?? undefined };
    const [part, body] = status === this.#acknowledged ? [`/renew${this.#fence()}`] : ['/status', document];
    const response = await this.#ask('PUT', part, body, { kinds: FORGOTTEN });
    if (response.status >= 400) {
      if (response.document.replacement === 'evicted') accepted(response); // throws: it must check its port first
      // Register again: only the response to this shows whether the registration has ended.
      this.#setState('registering');
      return;
    }
    this.#acknowledge(status);
    this.#renewals += 1;
    this.#caller.counts.renewals += 1;
  }

  /** A node has accepted this status, and renewed the lease. */
  #acknowledge(status) {
    this.#wasAccepted = true;
    this.#nextHeartbeat = this.#clock.now() + this.#nextInterval();
    this.#acknowledged = status;
    if (this.#leaving && status === this.#wanted) this.#drainFromNow();
  }

  /** Limits a request to this incarnation, so that it cannot affect a newer one. */
  #fence() {
    return this.#incarnation === null ? '' : `?incarnation=${this.#incarnation}`;
  }

  async #delete() {
    if (this.#stopBy === null) {
      const { stopTimeoutMs } = this.#settings;
      const now = this.#clock.now();
      // An earlier request may have used up the time, but the cancel always gets half of `stopTimeoutMs`.
      this.#stopBy = Math.min(now + stopTimeoutMs, Math.max(this.#leaving.end, now + stopTimeoutMs / 2));
      this.#failures = 0;
    }
    try {
      await this.#ask('DELETE', this.#fence(), undefined, { kinds: GONE, deadline: this.#stopBy, giveUp: () => false });
    } catch (error) {
      if (error instanceof RefusedError) throw error;
      const delay = this.#backOff(error);
      if (this.#clock.now() + delay < this.#stopBy) return delay;
      this.#finish('cancelled', this.#wasAccepted ? this.#error : new UnavailableError('no node had accepted its registration'));
      return null;
    }
    this.#isConfirmed = true;
    this.#finish('cancelled');
    return null;
  }
}

function portsIn(document) {
  return [document.port, document.secure_port].filter(Number.isInteger);
}

/** Throws if the response to a registration lacks the interval of heartbeats. */
function withLease(document) {
  const interval = document?.lease?.interval_s;
  if (Number.isInteger(interval) && interval >= 1) return document;
  throw new Error('the response to a registration has no lease.interval_s');
}
