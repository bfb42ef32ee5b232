/** The client: a program creates one, and uses it for all services. */
import { EventEmitter } from 'node:events';
import { isMainThread } from 'node:worker_threads';
import { choose } from './address.js';
import { Cache } from './cache.js';
import { Caller } from './caller.js';
import { Clock } from './clock.js';
import { TlsFiles } from './credentials.js';
import { ClosedError, LimitError, MusterError, RefusedError, SettingError, UnavailableError } from './errors.js';
import { fetchByName } from './fetch.js';
import { Finder } from './finder.js';
import { Nodes } from './nodes.js';
import { begin, FINAL, Registration, stopWaiting } from './registration.js';
import { instanceKey, number, REGISTRATIONS_MAX, serviceKey, settle } from './settings.js';
import { closeOnSigterm, forgetOnSigterm } from './sigterm.js';
import { HttpTransport } from './transport.js';
import { workersOf } from './workers.js';

/** Options of `register`, and their names in the API. */
const FIELDS = {
  port: 'port',
  securePort: 'secure_port',
  address: 'address',
  hostName: 'host_name',
  zone: 'zone',
  metadata: 'metadata',
};

/** The clients that cancel their registrations when the program has nothing left to do. */
const open = new Set();

function atEnd() {
  for (const client of open) client.close({ drainMs: 0 });
}

/** One service. The first `find` or `pick` starts to poll it. */
export class Service {
  #finder;

  /** Made by `Client.service`. */
  constructor(name, finder) {
    /** The name in lower case. */
    this.name = name;
    this.#finder = finder;
  }

  /**
   * Resolves to the instances: from memory, else from the registry, else from disk. Does not reject if no node
   * responds.
   */
  async find() {
    const { listing } = await this.#finder.find(this.name);
    return listing;
  }

  /**
   * Begins a call. Resolves to the call, with its `endpoint`; the program then ends it with an outcome. Rejects with
   * NoEndpointError if no endpoint can be called.
   */
  async call(how) {
    const { balancer } = await this.#finder.find(this.name);
    return balancer.call(chosen(how));
  }

  /** The endpoint for the next call. Rejects with NoEndpointError if none can be called. */
  async pick(how) {
    const { balancer } = await this.#finder.find(this.name);
    return balancer.pick(chosen(how));
  }

  /**
   * Reports how a call ended that began with `pick`: with an outcome, or with true if the endpoint responded in time,
   * even with an error of the application.
   */
  async report(endpoint, result) {
    const { balancer } = await this.#finder.find(this.name);
    const outcome = typeof result === 'string' ? result : result ? 'success' : 'network_error';
    balancer.report(typeof endpoint === 'string' ? endpoint : endpoint?.id, outcome);
  }

  /** The ids of the ejected endpoints, which `pick` does not return. */
  async ejected() {
    const { balancer } = await this.#finder.find(this.name);
    return balancer.ejected();
  }
}

/**
 * A client of one cluster. Its timers do not keep the program running. When the program has nothing left to do, the
 * client cancels its registrations. `process.exit` does not wait for that, so call `close` before it. Emits `warning`
 * with a MusterError for problems that the program can ignore.
 */
export class Client extends EventEmitter {
  #settings;
  #parts;
  #fetchParts;
  #cache;
  #transport;
  #finder;
  #registrations = new Map();
  #lastIncarnation = 0;
  #isLeaving = false;
  #closing = null;

  /**
   * @param {object} options the settings: `nodes`, `cacheDir`, `pollMs`, …
   * @param {{transport?: object, clock?: Clock, random?: () => number}} parts replacements for tests
   */
  constructor(options = {}, { transport, clock = new Clock(), random = Math.random } = {}) {
    super();
    this.#settings = settle(options);
    // The listeners run later, so that an error in one of them does not stop the caller.
    const warn = (error) => process.nextTick(() => this.emit('warning', error));
    const nodes = new Nodes(this.#settings, clock, random);
    const log = (error) => {
      warn(error);
      process.emitWarning(error.message, { type: 'MusterWarning', code: error.code });
    };
    const files = transport ? null : new TlsFiles(this.#settings, log);
    this.#transport = transport ?? new HttpTransport({}, () => files.options());
    this.#cache = Cache.of(this.#settings, nodes, warn);
    const caller = new Caller(this.#settings, nodes, this.#transport, clock);
    caller.onWarning = ({ message }) => log(new UnavailableError(`${message}. The client continues to try`));
    caller.onOutage = (text) => (this.listenerCount('warning') ? warn : log)(new UnavailableError(text));
    this.#parts = { settings: this.#settings, caller, cache: this.#cache, clock, random, warn, log };
    this.#finder = new Finder(this.#parts);
    this.#fetchParts = { settings: this.#settings, clock, finder: this.#finder };
    /** Public for tests, which change its wall time. */
    this.clock = clock;
  }

  /** All settings, including the defaults. */
  get settings() {
    return this.#settings;
  }

  // -------------------------------------------------------------------------------------- registering

  /**
   * Registers an instance and renews its lease until it is cancelled. Call `up()` on the result when the instance is
   * ready for calls. Resolves when a node accepts the registration. If none does within `readyTimeoutMs`, resolves as
   * well, and the client continues to try. Rejects if a node refuses the request because it is invalid.
   * @param {object} options `service`, `instance` and the other options of index.d.ts; `fields` are further fields of the API
   * @returns {Promise<Registration>}
   */
  async register(options) {
    const made = this.#add(options ?? {});
    await begin(made, this.#finder.ready);
    const mayReturn = made.state === 'replaced' && !(made.error instanceof RefusedError);
    if (FINAL.includes(made.state) && made.error && !mayReturn) throw made.error;
    return made;
  }

  #add({ service, instance, status = 'STARTING', intervalS, durationS, fields = {}, ...rest }) {
    const names = { service: serviceKey(service), instance: instanceKey(instance) };
    const key = keyOf(names);
    if (this.#isLeaving) throw new ClosedError('this client is closed; create a new one to register');
    const before = this.#registrations.get(key);
    if (before && !FINAL.includes(before.state)) {
      throw new SettingError(
        `${instance} of ${service} is already registered by this client; cancel it first, or set its status`,
      );
    }
    const document = documentOf(rest, { interval_s: intervalS, duration_s: durationS }, fields);
    const incarnation = Math.max(this.clock.wall(), this.#lastIncarnation + 1, 1);
    const workers = workersOf([[...this.#settings.nodes].sort(), key, document.address, document.port, document.secure_port], this.#parts.log);
    const made = new Registration(this.#parts, { ...names, status, fields: document, incarnation, workers });
    if (!before) this.#makeRoom();
    if (before) stopWaiting(before);
    this.#lastIncarnation = incarnation;
    this.#registrations.set(key, made);
    if (this.#parts.caller.ownNames.add(names.service)) this.#finder.watchSoon();
    if (!open.size) process.on('beforeExit', atEnd);
    open.add(this);
    return made;
  }

  #makeRoom() {
    if (this.#registrations.size < REGISTRATIONS_MAX) return;
    for (const [key, one] of this.#registrations) {
      stopWaiting(one);
      if (FINAL.includes(one.state)) this.#registrations.delete(key);
    }
    if (this.#registrations.size >= REGISTRATIONS_MAX) {
      throw new LimitError(`a client keeps at most ${REGISTRATIONS_MAX} registrations; use a second client`);
    }
  }

  /** A registration of this client. Throws SettingError if there is none. */
  registration(service, instance) {
    const found = this.#registrations.get(keyOf({ service: serviceKey(service), instance: instanceKey(instance) }));
    if (!found) throw new SettingError(`${instance} of ${service} is not registered by this client; register it first`);
    return found;
  }

  /** The address that the client registers for an instance without `address`, and its source. */
  async whoami() {
    await this.#finder.ready;
    return choose(null, this.#parts.caller.nodes.home, this.#settings.connectTimeoutMs);
  }

  // ------------------------------------------------------------------------------------------ finding

  /** One service, to find its instances and to pick one. */
  service(name) {
    return new Service(serviceKey(name), this.#finder);
  }

  /**
   * Calls `callback` with the list of a service: as soon as there is one, and then whenever its endpoints differ.
   * Returns a function that ends the subscription.
   */
  onChange(service, callback) {
    if (typeof callback !== 'function') throw new SettingError('the callback of onChange is not a function; give one');
    return this.#finder.subscribe(service, callback);
  }

  /**
   * `fetch` for URLs such as `http://orders/path`: sends the request to an instance of the service `orders`, and to
   * another one if that fails. This is a property, so that it can be passed to libraries as their `fetch`.
   */
  fetch = (input, init, how) => fetchByName(this.#fetchParts, input, init, how);

  /** All nodes in their order, where they come from, and which one gets the next request. */
  async nodes() {
    await this.#finder.ready;
    const { nodes } = this.#parts.caller;
    return {
      nodes: nodes.order,
      configured: [...this.#settings.nodes],
      discovered: nodes.discovered,
      quarantined: Object.fromEntries(nodes.quarantined),
      current: nodes.next(),
    };
  }

  /** Counters since the start, and the last errors. */
  stats() {
    const { caller } = this.#parts;
    return {
      ...caller.counts,
      watching: this.#finder.isWatching,
      cacheWrites: this.#cache.writes,
      cacheErrors: this.#cache.errors,
      cacheIgnored: this.#cache.ignored,
      lastError: caller.lastError,
      lastCacheError: this.#cache.lastError,
    };
  }

  // ---------------------------------------------------------------------------------------------- end

  /**
   * Drains and cancels all registrations at the same time, then stops. A second call can only shorten the drain.
   * @param {{drainMs?: number}} how
   */
  async close({ drainMs = this.#settings.drainMs } = {}) {
    number('drainMs', drainMs);
    const left = this.#cancelAll(drainMs);
    this.#closing ??= this.#stop(left);
    await this.#closing;
    forgetOnSigterm(this);
  }

  #cancelAll(drainMs) {
    this.#isLeaving = true;
    return Promise.all([...this.#registrations.values()].map((one) => one.cancel({ drainMs })));
  }

  async #stop(left) {
    await left;
    this.#parts.caller.onOutage = () => {}; // the requests that end now are no outage
    this.#finder.stop();
    this.#transport.close?.();
    await this.#finder.stopped();
    open.delete(this);
    if (!open.size) process.off('beforeExit', atEnd);
  }

  /**
   * Drains and cancels when SIGTERM arrives. The program can serve requests meanwhile, and find services until it ends.
   * When all clients with this option have cancelled, the program's own listeners get the signal, and then `then` is
   * called. Without any of these, the signal ends the program. A second SIGTERM takes effect at once.
   * `close` undoes this only without `then`, since a program that has left the registry early still needs its shutdown.
   * @param {() => void} [then]
   */
  closeOnSigterm(then) {
    if (!isMainThread) {
      this.#parts.log(new MusterError('a worker thread gets no signals, so its client cannot drain on SIGTERM; call close()', 'ERR_MUSTER_RUNTIME'));
      return;
    }
    closeOnSigterm(this, () => this.#cancelAll(this.#settings.drainMs), this.#parts.log, then);
  }
}

/** The options of `call` and `pick`. Others are not for programs. */
function chosen({ policy, key, secure, metadata } = {}) {
  return { policy, key, secure, metadata };
}

function keyOf({ service, instance }) {
  return `${service}/${instance}`; // a service has no slash
}

/** The body of a registration. The node checks the values. */
function documentOf(given, lease, fields) {
  const document = {};
  for (const [name, value] of Object.entries(given)) {
    if (!Object.hasOwn(FIELDS, name)) {
      throw new SettingError(
        `there is no option ${name}; register has service, instance, status, intervalS, durationS, ` +
          `${Object.keys(FIELDS).join(', ')}, and fields for all other fields of the API`,
      );
    }
    if (value !== null) document[FIELDS[name]] = value;
  }
  try {
    // A copy, since the program may change its objects later.
    return JSON.parse(JSON.stringify({ ...document, lease, ...fields }));
  } catch (error) {
    throw new SettingError(
      `this registration cannot be written as JSON: ${error.message}; use strings, numbers and plain objects`,
    );
  }
}
