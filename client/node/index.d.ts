/**
 * A thin client for the service registry muster. It uses the standard library only.
 *
 *     const client = new Client({ nodes: ['http://127.0.0.1:8761'] });
 *     const endpoint = await client.service('demo').pick();
 *
 * docs/clients/overview.md explains the settings.
 */
import { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { AgentOptions } from 'node:https';

/** The version of this package. */
export const version: string;

/** All durations are milliseconds. */
export interface Settings {
  /**
   * The URLs of some nodes, at most 64, without a path. The client discovers the others. Default: `MUSTER_NODES`, else
   * `http://127.0.0.1:8761`.
   */
  nodes: readonly string[];
  /** Determines the order in which this client uses the nodes. Default: 128 random bits. */
  clientId: string;
  /**
   * A folder in which lists survive a restart of the program, or `'none'`. Default: `MUSTER_CACHE_DIR`, else `muster` in
   * the user's cache folder, unless all nodes are on loopback.
   */
  cacheDir: string | null;
  /** The token for the nodes. It is not enumerable, so printing the settings does not show it. Default: `MUSTER_TOKEN`. */
  token: string | null;
  /** A file with the token, instead of `token`. It is read before each request. Default: `MUSTER_TOKEN_FILE`. */
  tokenFile: string | null;
  /** A PEM file with the certificate authorities that nodes may use. Default: `MUSTER_CA_FILE`, else those of Node. */
  caFile: string | null;
  /** A PEM file with a client certificate. The files for TLS are read again when they change. Default: `MUSTER_CERTIFICATE_FILE`. */
  certificateFile: string | null;
  /** A PEM file with the key of the client certificate. Default: `MUSTER_KEY_FILE`. */
  keyFile: string | null;
  /**
   * Whether to follow one stream with the changes of all services, and to poll only while none works. Default: true.
   */
  watch: boolean;
  /** Time between polls of a service, and between signs of life of the stream. Default: 5000. */
  pollMs: number;
  /** Time between requests for the nodes of the cluster. Default: 300000. */
  peersMs: number;
  /** Time limit to resolve the name of a node and to connect. Default: 500. */
  connectTimeoutMs: number;
  /** Time limit of a request, to the last byte of its response. Default: 2000. */
  requestTimeoutMs: number;
  /** Time limit of `fetch` to connect to an instance, with the TLS handshake. It then tries another one. Default: 1000. */
  callConnectTimeoutMs?: number;
  /** Time limit of one attempt of `fetch`, until the headers of the response have arrived. Default: 0, none. */
  attemptTimeoutMs?: number;
  /** First back-off of writes, and of the first poll of a service. Default: 250. */
  retryMs: number;
  /** Quarantine of a node after the first failure. Default: 1000. */
  quarantineMs: number;
  /** Maximum quarantine of a node. Default: 60000. */
  quarantineMaxMs: number;
  /** How long `register` and the first `find` of a service wait for a response. Default: 3000. */
  readyTimeoutMs: number;
  /**
   * How long to preserve instances that disappear for no known reason. Default: 0, the lease duration of each instance.
   */
  preserveMs: number;
  /** Failed calls in a row that eject an endpoint, if the others work. Default: 3. */
  ejectAfter: number;
  /** Length of the first ejection. Default: 10000. */
  ejectMs: number;
  /** Maximum length of an ejection. Default: 300000. */
  ejectMaxMs: number;
  /** `automatic` prefers the instances of this zone, unless they fail, hang or are slower than others. Default: null. */
  zone?: string | null;
  /** The name under which nodes show this program as a caller. Default: null, the services that it has registered. */
  callerName?: string | null;
  /** The weight of a new instance grows during this time, except for `consistent_hash`. Default: 0, off. */
  warmUpMs?: number;
  /** Host names for services whose names do not fit into a URL: `{ orders: 'dev@@shop@@orders' }`. */
  aliases?: Readonly<Record<string, string>>;
  /** How long an instance is OUT_OF_SERVICE before it is cancelled. Default: 6000. */
  drainMs: number;
  /** Time limit of the rest of the shutdown. Default: 2000. */
  stopTimeoutMs: number;
}

export type Status = 'UP' | 'DOWN' | 'STARTING' | 'OUT_OF_SERVICE' | 'UNKNOWN';
export type RegistrationState = 'registering' | 'registered' | 'refused' | 'replaced' | 'cancelled';

/**
 * How to pick an endpoint. All policies avoid endpoints whose calls fail.
 *
 * - `automatic`: round robin, but a call moves to an endpoint that is less busy, faster, or fails less. Right for most
 *   services.
 * - `least_active`: of two random endpoints the one with fewer calls in flight. Right for calls that stay open, such as
 *   streams.
 * - `adaptive`: at random; endpoints whose calls fail get fewer calls.
 * - `consistent_hash`: the same endpoint for the same `key`, also from other callers. For endpoints that cache data.
 * - `round_robin`, `random`: each endpoint by its weight, whatever its calls do.
 */
export type Policy = 'automatic' | 'least_active' | 'adaptive' | 'consistent_hash' | 'round_robin' | 'random';

/**
 * How a call ended.
 *
 * - `success`: there was a complete response below 500, even if the program cannot decode it.
 * - `rejected`: a success that was a 4xx. Its length is not measured, so quick rejections attract no calls.
 * - `timeout`: there was no complete response in time, or it was HTTP 502, 503 or 504.
 * - `network_error`: the connection broke before the response was complete.
 * - `server_error`: any other response from 500 on.
 * - `not_sent`: the request never left, because there was no connection or the TLS handshake failed.
 * - `cancelled`: the program no longer waits. This is a failure only after many times the usual length.
 * - `caller_error`: the failure is on the program's side, such as a body that cannot be read. This does not count.
 */
export type Outcome =
  | 'success'
  | 'rejected'
  | 'timeout'
  | 'network_error'
  | 'server_error'
  | 'not_sent'
  | 'cancelled'
  | 'caller_error';

export interface PickOptions {
  policy?: Policy;
  /**
   * For `consistent_hash`: what the call is about, such as the id of a user. Without a `policy`, a key
   * means `consistent_hash`.
   */
  key?: string;
  /** Only endpoints with a `securePort`. */
  secure?: boolean;
  /** Only endpoints with these values, such as `{ group: 'bulk' }`. An empty value means: without this metadata. */
  metadata?: Record<string, string>;
}

export interface RegisterOptions {
  service: string;
  instance: string;
  port?: number | null;
  securePort?: number | null;
  /** Default: `MUSTER_ADDRESS`, else `POD_IP`, else the address of the network interface that leads to the registry. */
  address?: string | null;
  hostName?: string | null;
  zone?: string | null;
  metadata?: Record<string, string | number | boolean> | null;
  /** Default: STARTING. */
  status?: Status;
  /** Time between heartbeats. Default: set by the node. */
  intervalS?: number;
  /** Duration of the lease. Default: set by the node. */
  durationS?: number;
  /** Further fields of the API. */
  fields?: Record<string, unknown>;
}

/** One instance that this program registered. Emits `state` with the new state. */
export class Registration extends EventEmitter {
  private constructor();
  /** In lower case. */
  readonly service: string;
  readonly instance: string;
  /**
   * `refused` is final. After `replaced`, it registers again when the later process has gone. `cancelled` is final, unless
   * someone else has cancelled the instance, and an operator restores it within an hour.
   */
  get state(): RegistrationState;
  /** The status that was set last. */
  get status(): Status;
  /** The last status that a node accepted. */
  get acknowledged(): Status | null;
  /** The incarnation of this registration; null while the node still has to choose it. */
  get incarnation(): number | null;
  /** The address that the node recorded. */
  get address(): string | null;
  /** Acknowledged heartbeats of this registration. */
  get renewals(): number;
  /** The last error. */
  get error(): MusterError | null;
  /** Sets the status. The client sends it until a node accepts it. While `replaced` or `cancelled`, it only keeps it for a return. */
  setStatus(status: Status): void;
  /** Sets the status UP: the instance is ready for calls. */
  up(): void;
  /**
   * Sets the status OUT_OF_SERVICE, waits for `drainMs`, and then cancels the registration. Resolves when that is done:
   * to true if a node accepted the cancel. A second call can only shorten the drain.
   */
  cancel(how?: { drainMs?: number }): Promise<boolean>;
  on(event: 'state', listener: (state: RegistrationState) => void): this;
  on(event: string | symbol, listener: (...values: any[]) => void): this;
  once(event: 'state', listener: (state: RegistrationState) => void): this;
  once(event: string | symbol, listener: (...values: any[]) => void): this;
}

/** One instance of a service. Frozen. */
export class Endpoint {
  private constructor();
  readonly id: string;
  readonly status: Status | (string & {});
  readonly address: string | null;
  readonly port: number | null;
  readonly securePort: number | null;
  readonly zone: string | null;
  readonly metadata: Readonly<Record<string, string>>;
  /** 0 to 10000, from the metadata `weight`. With 0 it gets no calls while another one has weight. Default: 100. */
  readonly weight: number;
  readonly leaseMs: number;
  /** All fields of the API. */
  readonly document: Readonly<Record<string, unknown>>;
  /** Whether the endpoint is UP and has an address and a port. */
  isCallable(secure?: boolean): boolean;
}

/** The endpoints of one service, sorted by id, and how current they are. Frozen. */
export class Listing {
  private constructor();
  /** In lower case. */
  readonly service: string;
  readonly source: 'registry' | 'disk' | 'none';
  readonly state: 'fresh' | 'stale' | 'cached_only' | 'never';
  /** Time since a node last confirmed the list; null if unknown. */
  readonly ageMs: number | null;
  /** Ids of listed instances that are missing from the last response for no known reason. */
  readonly preserved: readonly string[];
  readonly endpoints: readonly Endpoint[];
  /** The endpoints that are UP. */
  get up(): Endpoint[];
}

/** One call to an endpoint, from `Service.call`. */
export class Call {
  private constructor();
  readonly endpoint: Endpoint;
  /**
   * Reports that the head of the response, or its first message, has arrived. The call is measured until now; its age and
   * its cancellation no longer count. `status` is that of HTTP, or the one that means the same: a 4xx makes a success
   * `rejected`, and 429 lowers the share of the endpoint. Only the first report counts. Default: 200.
   */
  responded(status?: number): void;
  /**
   * Ends the call. Later outcomes are ignored. A call that the program forgets ends as `caller_error` when its memory is
   * reclaimed. Until then its endpoint seems busy, so end each call in a `finally` block or the like.
   */
  end(outcome: Outcome): void;
}

/** One service. The first `find`, `call` or `pick` starts to poll it. */
export class Service {
  private constructor();
  /** In lower case. */
  readonly name: string;
  /**
   * Resolves to the instances: from memory, else from the registry, else from disk. Does not reject if no node
   * responds.
   */
  find(): Promise<Listing>;
  /**
   * Begins a call, and resolves to it. The program sends its request to `endpoint`, and then ends the call. So the
   * client knows how many calls each endpoint has in flight, and how long they take. Default policy: `automatic`.
   * Rejects with NoEndpointError if no endpoint can be called.
   */
  call(how?: PickOptions): Promise<Call>;
  /**
   * The endpoint for the next call, if the program does not say when the call ends. Default policy: `round_robin`.
   * Rejects with NoEndpointError if no endpoint can be called.
   */
  pick(how?: PickOptions): Promise<Endpoint>;
  /**
   * Reports how a call ended that began with `pick`. True is short for `success`, and false for `network_error`.
   */
  report(endpoint: Endpoint | string, result: Outcome | boolean): Promise<void>;
  /** The ids of the ejected endpoints, which `pick` does not return. */
  ejected(): Promise<string[]>;
}

export interface NodesShown {
  /** All nodes in their order, the home node first. */
  nodes: string[];
  configured: string[];
  discovered: string[];
  /** The nodes in quarantine: URL and milliseconds left. */
  quarantined: Record<string, number>;
  /** The node that gets the next request; null if all sent Retry-After. */
  current: string | null;
}

export interface Stats {
  requests: number;
  failures: number;
  notModified: number;
  polls: number;
  /** Streams of changes that have sent all lists. */
  streams: number;
  /** Events of streams. */
  changes: number;
  /** Whether a stream works. */
  watching: boolean;
  renewals: number;
  /** Acknowledged registrations. */
  registrations: number;
  cacheWrites: number;
  cacheErrors: number;
  cacheIgnored: number;
  lastError: string | null;
  lastCacheError: string | null;
}

export interface TransportCall {
  method: string;
  /** The URL of the node, without a path. */
  node: string;
  /** The path with the query. */
  path: string;
  headers: Record<string, string>;
  body: string | null;
  connectMs: number;
  /** From the start to the last byte of the response. */
  totalMs: number;
}

export interface TransportResponse {
  status: number;
  /** Names in lower case. */
  headers: Record<string, string | string[] | undefined>;
  body: Uint8Array;
}

/** A response that arrives piece by piece. */
export interface OpenedResponse {
  pieces: IncomingMessage;
  /** Replaces the time limit for everything that has not arrived yet. */
  waitAtMost(ms: number): void;
  close(): void;
}

/** Sends one request to one node. Rejects with TransportError if the response is not complete in time. */
export interface Transport {
  request(call: TransportCall): Promise<TransportResponse>;
  /** Resolves as soon as the headers have arrived. Without this method, the client does not follow changes, but polls. */
  open?(call: TransportCall): Promise<OpenedResponse>;
  close?(): void;
}

/** The default transport. `options` are for its connections, such as `{ ca }` for nodes with https. */
export class HttpTransport implements Transport {
  constructor(options?: AgentOptions);
  request(call: TransportCall): Promise<TransportResponse>;
  open(call: TransportCall): Promise<OpenedResponse>;
  close(): void;
}

/** Times in milliseconds. */
export class Clock {
  /** Added to the wall time. */
  shiftMs: number;
  /** Monotonic. */
  now(): number;
  /** Since 1970. */
  wall(): number;
  /**
   * Calls `run` once, after `ms`. Returns a function that cancels the call. With `keepsAlive` the program runs until
   * then.
   */
  after(ms: number, run: () => void, keepsAlive?: boolean): () => void;
}

/**
 * A client of one cluster. Its timers do not keep the program running. When the program has nothing left to do, the
 * client cancels its registrations. `process.exit` does not wait for that, so call `close` before it. Emits `warning`
 * for problems that the program can ignore.
 */
export class Client extends EventEmitter {
  /** Tests use `parts` to replace parts of the client. */
  constructor(options?: Partial<Settings>, parts?: { transport?: Transport; clock?: Clock; random?: () => number });
  /** Public for tests, which change its wall time. */
  readonly clock: Clock;
  /** All settings, including the defaults. */
  get settings(): Readonly<Required<Settings>>;
  /**
   * Registers an instance and renews its lease until it is cancelled. Call `up()` on the result when the instance is
   * ready for calls. Resolves when a node accepts the registration. If none does within `readyTimeoutMs`, resolves as
   * well, and the client continues to try. Rejects if a node refuses the request because it is invalid.
   */
  register(options: RegisterOptions): Promise<Registration>;
  /** A registration of this client. Throws SettingError if there is none. */
  registration(service: string, instance: string): Registration;
  /** The address that the client registers for an instance without `address`, and its source. */
  whoami(): Promise<{ address: string | null; why: 'given' | 'MUSTER_ADDRESS' | 'POD_IP' | 'route' | 'caller' }>;
  /** One service, to find its instances and to pick one. */
  service(name: string): Service;
  /**
   * `fetch` for URLs such as `http://orders/path`: sends the request to an instance of the service `orders`. A host
   * without a dot or a port is the name of a service, unless it is `localhost`; all other requests are left to `fetch`.
   * A `URL` object has no port if it is the default one: `new URL('http://orders:80')` names the service. `https` uses
   * the `securePort`; the certificate must be valid for the service, or for the `host_name` or the address of the
   * instance. Proxies are not used. Default policy: `automatic`.
   *
   * A request that never left is sent to another instance, and to ten at most. After other failures and after HTTP 502,
   * 503 and 504, this is done for GET, HEAD, OPTIONS, PUT and DELETE only, for three attempts at most, and not if the
   * body is a stream or has more than 64 MiB.
   *
   * The call to the instance ends when the last byte of the response has arrived, when the connection breaks, or when
   * the program cancels the body. If `signal` is aborted, the outcome is `cancelled`, or `timeout` for
   * `AbortSignal.timeout`. It is `caller_error` if the instance was waiting for the program to read the response, or to
   * give more of the request's body. Rejects as `fetch` does, or with NoEndpointError.
   *
   * It can be passed to libraries as their `fetch`.
   */
  readonly fetch: (
    input: Parameters<typeof globalThis.fetch>[0],
    init?: Parameters<typeof globalThis.fetch>[1],
    how?: Omit<PickOptions, 'secure'>,
  ) => ReturnType<typeof globalThis.fetch>;
  /**
   * Follows a service, and calls `callback` with what `find` returns: as soon as there is a list, and then whenever its
   * endpoints differ. If the callback returns a promise, the next call waits for it, and gets the newest list. An error
   * in the callback causes a warning. Returns a function that ends the subscription. A service has at most 1024.
   */
  onChange(service: string, callback: (listing: Listing) => unknown): () => void;
  /** All nodes in their order, where they come from, and which one gets the next request. */
  nodes(): Promise<Required<NodesShown>>;
  /** Counters since the start, and the last errors. */
  stats(): Stats;
  /** Drains and cancels all registrations at the same time, then stops. A second call can only shorten the drain. */
  close(how?: { drainMs?: number }): Promise<void>;
  /**
   * Drains and cancels when SIGTERM arrives. The program can serve requests meanwhile, and find services until it ends.
   * When all clients with this option have cancelled, the program's own listeners get the signal, and then `then` is
   * called. Without any of these, the signal ends the program. A second SIGTERM takes effect at once.
   * `close` undoes this only without `then`, since a program that has left the registry early still needs its shutdown.
   */
  closeOnSigterm(then?: () => void): void;
  on(event: 'warning', listener: (warning: MusterError) => void): this;
  on(event: string | symbol, listener: (...values: any[]) => void): this;
  once(event: 'warning', listener: (warning: MusterError) => void): this;
  once(event: string | symbol, listener: (...values: any[]) => void): this;
}

/** The base of all errors of this package. */
export class MusterError extends Error {
  constructor(message: string, code?: string);
  readonly code: string;
}

/** `ERR_MUSTER_SETTING`: a setting or an argument is wrong. */
export class SettingError extends MusterError {
  constructor(message: string);
}

/** `ERR_MUSTER_LIMIT`: a limit of the client is reached; the text names it. */
export class LimitError extends MusterError {
  constructor(message: string);
}

/** `ERR_MUSTER_CLOSED`: the client was closed. */
export class ClosedError extends MusterError {
  constructor(message: string);
}

/** `ERR_MUSTER_NO_ENDPOINT`: the service has no endpoint that can be called. */
export class NoEndpointError extends MusterError {
  constructor(message: string);
}

/** `ERR_MUSTER_UNAVAILABLE`: no node responded. The client continues with the lists that it has. */
export class UnavailableError extends MusterError {
  constructor(message: string);
}

/** `ERR_MUSTER_REFUSED`: a node refused the request because it is invalid. Repeating it does not help. */
export class RefusedError extends MusterError {
  constructor(status: number, kind: string, detail: string, field?: string | null);
  /** The status code of HTTP. */
  readonly status: number;
  /** The type of the problem without its prefix; empty if the response is not a problem document of muster. */
  readonly kind: string;
  readonly detail: string;
  /** The wrong field, if the node names one. */
  readonly field: string | null;
}

/** `ERR_MUSTER_TRANSPORT`: a request to one node got no readable response. */
export class TransportError extends MusterError {
  constructor(message: string);
}

/** `ERR_MUSTER_CACHE`: a cache file cannot be read or written; lists are kept in memory. */
export class CacheError extends MusterError {
  constructor(message: string);
}
