/**
 * Sends an HTTP request to a node, and fails if the response is not complete in time. Reuses connections. Does not
 * follow redirects, and does not use proxies.
 */
import http from 'node:http';
import https from 'node:https';
import { isIP } from 'node:net';
import { TransportError } from './errors.js';
import { addressesOf } from './lookup.js';
import { RESPONSE_BYTES_MAX } from './settings.js';
import { version } from './version.js';

const IDLE_SOCKETS_MAX = 4; // for each node, so that one client does not occupy many connections of the node
const ADDRESSES_MAX = 4; // the client tries at most this many addresses of a host name
const HEAD_BYTES_MAX = 65_536;
const STALE = ['ECONNRESET', 'EPIPE'];

/**
 * @typedef {object} Call
 * @property {string} method
 * @property {string} node URL without a path
 * @property {string} path with the query
 * @property {Record<string, string>} headers
 * @property {string|null} body
 * @property {number} connectMs includes resolving the host name
 * @property {number} totalMs from the start to the last byte of the response
 * @property {boolean} [isInBackground] whether the program may end meanwhile
 * @property {boolean} [isOnce] whether it must not be repeated, and so needs a new connection
 */

/** @typedef {{status: number, headers: Record<string, string|string[]|undefined>, body: Buffer}} Response */

/** The connections of one client. `close` ends all of them. */
export class HttpTransport {
  #agents;
  /** These agents open a new connection. They repeat a request if the node has closed the reused connection. */
  #fresh;

  /**
   * @param {https.AgentOptions} options of the connections, such as `{ ca }` for nodes with https
   * @param {() => https.AgentOptions} [current] returns further options before each new connection with TLS
   */
  constructor(options = {}, current) {
    const kept = { ...options, keepAlive: true, maxFreeSockets: IDLE_SOCKETS_MAX };
    this.#agents = { 'http:': new http.Agent(kept), 'https:': secureAgent(kept, current) };
    this.#fresh = { 'http:': new http.Agent(options), 'https:': secureAgent(options, current) };
  }

  /**
   * Rejects with TransportError if the response is not complete in time.
   * @param {Call} call
   * @returns {Promise<Response>}
   */
  async request(call) {
    const deadline = performance.now() + call.totalMs;
    const again = (error) => (error.isStale ? send(call, this.#fresh, deadline) : Promise.reject(error));
    const opened = await send(call, call.isOnce ? this.#fresh : this.#agents, deadline).catch(again);
    try {
      return { status: opened.pieces.statusCode, headers: opened.pieces.headers, body: await opened.whole() };
    } catch (error) {
      opened.close();
      throw new TransportError(`${call.node}: ${error.message}`);
    }
  }

  /**
   * Resolves as soon as the headers of the response have arrived. Rejects with TransportError if they do not arrive in time.
   * The connection does not keep the program running.
   * @param {Call} call
   * @returns {Promise<Opened>}
   */
  open(call) {
    return send({ ...call, isInBackground: true }, this.#fresh, performance.now() + call.totalMs);
  }

  close() {
    for (const agent of [this.#agents, this.#fresh].flatMap(Object.values)) agent.destroy();
  }
}

/** A response whose body arrives piece by piece. */
export class Opened {
  /** @type {http.IncomingMessage} */
  pieces;
  #request;
  #timer;
  #error = null;

  constructor(request) {
    this.#request = request;
    request.on('error', (error) => (this.#error ??= error));
    request.on('close', () => clearTimeout(this.#timer));
  }

  /** Replaces the time limit for everything that has not arrived yet. */
  waitAtMost(ms, why = `nothing arrived within ${Math.round(ms)} ms`) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#request.destroy(new Error(why)), Math.max(ms, 0)).unref();
  }

  /** Resolves to the body. */
  async whole() {
    const tooLarge = `the response is larger than ${RESPONSE_BYTES_MAX} bytes`;
    const parts = [];
    let bytes = 0;
    if (this.pieces.statusCode !== 304 && this.pieces.headers['content-length'] > RESPONSE_BYTES_MAX) throw new Error(tooLarge);
    try {
      for await (const part of this.pieces) {
        bytes += part.length;
        if (bytes > RESPONSE_BYTES_MAX) throw new Error(tooLarge);
        parts.push(part);
      }
    } catch (error) {
      this.#error ??= error;
    }
    if (this.#error) throw this.#error; // also if it has ended a body without a length
    return Buffer.concat(parts, bytes);
  }

  close() {
    this.#request.destroy();
  }
}

/** The connections whose TLS handshake has begun, and has not succeeded yet. */
const inHandshake = new WeakSet();

function secureAgent(options, current) {
  // A resumed session would keep the old certificates.
  const agent = new https.Agent(current ? { ...options, maxCachedSessions: 0 } : options);
  agent.createConnection = (given) => {
    const socket = https.Agent.prototype.createConnection.call(agent, { ...given, ...current?.() });
    socket.once('connect', () => inHandshake.add(socket));
    return socket.once('secureConnect', () => inHandshake.delete(socket));
  };
  return agent;
}

/** With TLS 1.3, a node refuses the client's certificate only after the client has finished its part of the handshake. */
function errorOf(call, request, why, code) {
  const isOfTls = inHandshake.has(request.socket) || /^(ERR_SSL_|EPROTO$)/.test(code);
  const cause = /SSL routines:[^:]*:([^:]+)/.exec(why)?.[1] ?? why; // OpenSSL adds places in its source
  const text = isOfTls ? `the TLS handshake failed (${cause}); check the certificates of the node and the client` : why;
  return Object.assign(new TransportError(`${call.node}: ${text}`), { isOfTls });
}

function requestOf(call, agents) {
  const url = new URL(call.node);
  const module = url.protocol === 'https:' ? https : http;
  const hostname = url.hostname.replace(/^\[|\]$/g, '');
  const lookup = (host, { all }, done) =>
    addressesOf(host, call.connectMs).then((found) => (all ? done(null, found) : done(null, found[0].address, found[0].family)), done);
  return module.request({
    agent: agents[url.protocol],
    hostname,
    port: url.port,
    servername: isIP(hostname) ? '' : hostname.replace(/\.$/, ''), // RFC 6066, 3
    lookup,
    maxHeaderSize: HEAD_BYTES_MAX,
    autoSelectFamily: true, // tries the addresses of the host name one after another, both IPv4 and IPv6
    autoSelectFamilyAttemptTimeout: Math.ceil(call.connectMs / ADDRESSES_MAX),
    path: call.path,
    method: call.method,
    headers: {
      'User-Agent': `muster-node/${version}`,
      'Accept-Encoding': 'identity', // without it, a server may use any coding
      ...call.headers,
      ...(call.body === null ? {} : { 'Content-Length': Buffer.byteLength(call.body) }),
    },
  });
}

/** Resolves when the head of the response has arrived. The error `isStale` if the node had closed the reused connection. */
function send(call, agents, deadline) {
  return new Promise((resolve, reject) => {
    const request = requestOf(call, agents);
    const opened = new Opened(request);
    const fail = (why, code) => {
      reject(Object.assign(errorOf(call, request, why, code), { isStale: request.reusedSocket && STALE.includes(code) }));
    };
    const connected = (socket) => {
      if (call.isInBackground) socket.unref(); // again, since each address of a name has its own handle
      opened.waitAtMost(deadline - performance.now(), `no response within ${Math.round(call.totalMs)} ms`);
    };
    request.on('socket', (socket) => {
      socket.setNoDelay(true);
      if (!socket.connecting) return connected(socket);
      if (call.isInBackground) socket.unref();
      const ms = Math.min(call.connectMs, deadline - performance.now());
      opened.waitAtMost(ms, `no response within ${Math.round(Math.min(call.connectMs, call.totalMs))} ms: not connected`);
      socket.once('connect', () => connected(socket));
    });
    request.on('error', (error) => fail(error.message || error.code, error.code));
    request.on('close', () => opened.pieces || fail('the connection was closed'));
    request.on('response', (response) => {
      opened.pieces = response;
      if (response.statusCode !== 408 || !request.reusedSocket) return resolve(opened);
      fail('responded with 408', 'ECONNRESET'); // some servers send it when they close an idle connection
      opened.close();
    });
    request.end(call.body ?? undefined);
  });
}
