/** A clock that the tests move, and a cluster whose responses they write. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Listing, TransportError } from '../index.js';
import { byBytes, endpointsOf } from '../lib/listing.js';

process.env.MUSTER_CACHE_DIR = 'none'; // the nodes of these tests are not on loopback

/** Runs all tasks that do not wait for a timer. */
export async function settled() {
  for (let round = 0; round < 20; round += 1) await new Promise(setImmediate);
}

export class FakeClock {
  shiftMs = 0;
  #now = 1000;
  #timers = new Set();

  now() {
    return this.#now;
  }

  wall() {
    return 1_700_000_000_000 + this.#now + this.shiftMs;
  }

  after(ms, run) {
    const timer = { at: this.#now + ms, run };
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  }

  /** Moves the clock on to each timer that fires, and runs the tasks that it starts. */
  async advance(ms) {
    const end = this.#now + ms;
    await settled();
    for (let due = this.#next(end); due; due = this.#next(end)) {
      this.#timers.delete(due);
      this.#now = Math.max(due.at, this.#now);
      due.run();
      await settled();
    }
    this.#now = end;
  }

  #next(end) {
    return [...this.#timers].filter((one) => one.at <= end).sort((a, b) => a.at - b.at)[0];
  }
}

/**
 * A transport. It calls each of `rules` with the request; the first result is the response. If there is none, the
 * request fails, except for /v1/peers.
 */
export class FakeCluster {
  calls = [];
  rules = [];

  constructor(...rules) {
    this.rules = rules;
  }

  async request(call) {
    const seen = { ...call, url: call.node + call.path, document: call.body === null ? null : JSON.parse(call.body) };
    this.calls.push(seen);
    for (const rule of this.rules) {
      const found = await rule(seen);
      if (found) return found;
    }
    if (call.path === '/v1/peers') return respond(200, { nodes: [] });
    throw new TransportError(`${call.node}: no such node`);
  }

  /** The requests with this method whose path has the text. */
  asked(method, text = '') {
    return this.calls.filter((call) => call.method === method && call.path.includes(text));
  }
}

export function respond(status, document = null, headers = {}) {
  return { status, headers, body: Buffer.from(document === null ? '' : JSON.stringify(document)) };
}

export function problem(status, kind, detail = 'as the test wants it') {
  return respond(status, { type: `urn:muster:problem:${kind}`, title: kind, status, detail });
}

export function instance(id, more = {}) {
  return { id, status: 'UP', address: '10.0.0.1', port: 80, metadata: {}, lease: { interval_s: 30, duration_s: 90 }, ...more };
}

export function listOf(...instances) {
  return respond(200, { service: 's', instances }, { etag: `W/"${instances.map((one) => one.id).join()}"` });
}

/** The list that a program gets of these instances. */
export function listingOf(instances) {
  const endpoints = [...endpointsOf({ instances }).values()].sort((a, b) => byBytes(a.id, b.id));
  return new Listing({ service: 's', source: 'registry', state: 'fresh', ageMs: 0, preserved: [], endpoints });
}

/** A rule that accepts every write, as a healthy node does. */
export function healthy(call) {
  if (/\/renew(\?|$)/.test(call.path) || call.method === 'DELETE') return respond(204);
  if (call.method === 'PUT') {
    const lease = { interval_s: 10, duration_s: 30, ...call.document.lease };
    return respond(200, { address: '10.0.0.1', incarnation: 7, ...call.document, lease });
  }
  return null;
}

/** Reclaims unused memory until the condition is true. */
export async function collected(condition) {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  for (let left = 1000; !condition(); left -= 1) {
    if (!left) throw new Error('memory was reclaimed, but the condition is still false');
    collect();
    await new Promise(setImmediate);
  }
}
