/** Runs the cases that all languages share; client/testdata/README.md explains them. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Balancer } from '../lib/balance.js';
import { Cache, fileName, unpack } from '../lib/cache.js';
import { Caller, classify } from '../lib/caller.js';
import { EventParser } from '../lib/event_stream.js';
import { Evidence } from '../lib/evidence.js';
import { serviceIn } from '../lib/fetch.js';
import { Group } from '../lib/group.js';
import { distance, mix, slotOf } from '../lib/hashing.js';
import { byBytes, endpointsOf } from '../lib/listing.js';
import { Nodes } from '../lib/nodes.js';
import { follow, poll as pollFor } from '../lib/poller.js';
import { isSuspicious } from '../lib/preservation.js';
import { instanceKey, nodeUrl, serviceKey, settle } from '../lib/settings.js';
import { shareOf } from '../lib/split.js';
import { View } from '../lib/view.js';
import { aliveMs, StreamPause, WatchedLists } from '../lib/watched.js';
import { respond, FakeClock, FakeCluster, instance, listingOf, problem } from './support.js';

const DATA = fileURLToPath(new URL('../../testdata/', import.meta.url));
const NODES = ['http://a:1', 'http://b:1', 'http://c:1'];

/** `poll_ms` is `pollMs` here. */
function settingsOf(given = {}, more = {}) {
  const named = Object.entries(given).map(([name, value]) => [name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()), value]);
  return settle({ nodes: NODES, clientId: 'client-12', ...more, ...Object.fromEntries(named) });
}

function orNull(run) {
  try {
    return run();
  } catch {
    return null;
  }
}

function weighted(id, { weight, ...fields }) {
  return instance(id, { metadata: weight === undefined ? {} : { weight: String(weight) }, ...fields });
}

const idsOf = (ids = [], anew = []) => new Map(ids.map((id) => [id, { document: anew.includes(id) ? { registered_at: 'later' } : {} }]));

/**
 * One function for each file, which runs a case. `tools` has a clock, and `random`, which always returns `tools.value`.
 */
const checks = {
  node_urls({ url, node }) {
    assert.equal(
      orNull(() => nodeUrl(url)),
      node,
    );
  },

  names({ service, instance: id, times = 1, key }) {
    const found = orNull(() => (service === undefined ? instanceKey(id.repeat(times)) : serviceKey(service.repeat(times))));
    assert.equal(found, key);
  },

  responses({ status, body, if_none_match: tagged = false, result, kind = '' }) {
    let found = null;
    try {
      found = classify('node', { status, headers: {}, body: Buffer.from(body) }, tagged);
    } catch (error) {
      assert.match(error.message, /^node: /);
    }
    const is = found === null ? 'failure' : found.status >= 400 ? 'problem' : 'success';
    assert.deepEqual([is, found?.kind ?? ''], [result, kind]);
  },

  service_urls({ url, service }) {
    assert.equal(serviceIn(url), service);
  },

  async retry_after({ status, retry_after: text, delay_ms: delay }, { clock, random }) {
    const settings = settingsOf({ nodes: NODES.slice(0, 1) });
    const nodes = new Nodes(settings, clock, random);
    const cluster = new FakeCluster(() => respond(status, null, { 'retry-after': text }));
    await assert.rejects(new Caller(settings, nodes, cluster, clock).ask('GET', '/'));
    assert.equal(nodes.mustWait(NODES[0]), delay > 0);
    assert.deepEqual(nodes.quarantined, [[NODES[0], delay || settings.quarantineMs / 2]]);
  },

  instances({ document, endpoints }) {
    const found = orNull(() => [...endpointsOf(document).values()].sort((a, b) => byBytes(a.id, b.id)));
    const names = { secure_port: 'securePort', lease_ms: 'leaseMs' };
    const shown = found?.map((one, at) =>
      Object.fromEntries(Object.keys(endpoints?.[at] ?? {}).map((name) => [name, one[names[name] ?? name]])),
    );
    assert.deepEqual(shown ?? null, endpoints);
  },

  weights({ metadata, weight }) {
    assert.equal(endpointsOf({ instances: [instance('a', { metadata })] }).get('a').weight, weight);
  },

  suspicious_responses({ list, preserved, response, anew, outdated, suspicious }) {
    assert.equal(isSuspicious(idsOf(list), idsOf(preserved), idsOf(response, anew), outdated), suspicious);
  },

  async balancer({ settings, instances, steps }, tools) {
    const balancer = new Balancer(settingsOf(settings), tools.clock, tools.random);
    for (const step of [{ instances }, ...steps]) {
      const { policy, secure, metadata, key, times = 1 } = step;
      const how = { policy, secure, metadata, key };
      await balancerStep(balancer, step, tools);
      for (let time = 0; 'report' in step && time < times; time += 1) {
        balancer.report(step.report, step.success ? 'success' : 'network_error');
      }
      if (step.pick) {
        const picked = step.pick.map(() => balancer.pick(how).id);
        assert.deepEqual(picked, step.pick);
      }
      if (step.pick_error) {
        assert.throws(() => balancer.pick(how), { code: 'ERR_MUSTER_NO_ENDPOINT', message: new RegExp(step.pick_error) });
      }
      if (step.ejected) assert.deepEqual(balancer.ejected(), step.ejected, JSON.stringify(step));
    }
  },

  async calls({ settings, instances, steps }, tools) {
    const balancer = new Balancer(settingsOf(settings), tools.clock, tools.random);
    const calls = []; // those that have not ended, the oldest first
    for (const step of [{ instances }, ...steps]) {
      const { policy, key, outcome, times = 0 } = step;
      await balancerStep(balancer, step, tools);
      if (step.call) {
        calls.push(balancer.call({ policy, key }));
        assert.equal(calls.at(-1).endpoint.id, step.call, JSON.stringify(step));
      }
      if (step.end) {
        const oldest = calls.findIndex((one) => one.endpoint.id === step.end);
        calls.splice(oldest, 1)[0].end(outcome);
        for (let time = 0; time < times; time += 1) balancer.begin(balancer.target(step.end)).end(outcome);
      }
      for (const [id, count] of Object.entries(step.in_flight ?? {})) assert.equal(balancer.target(id).history.inFlight, count, id);
      for (const [id, points] of Object.entries(step.points ?? {})) assert.equal(balancer.target(id).points, points, id);
      if (step.ejected) assert.deepEqual(balancer.ejected(), step.ejected, JSON.stringify(step));
    }
  },

  async automatic({ instances, steps }, { clock, random }) {
    const balancer = new Balancer(settingsOf({ eject_after: 1000 }), clock, random);
    balancer.update(listingOf(Object.entries(instances).map(([id, weight]) => weighted(id, { weight }))));
    const group = new Group({}, settingsOf(), clock, random);
    const inFlight = [];
    for (const { call, report, ms = 0, status, outcome, times = 1, advance_ms: pause = 0, ...step } of steps) {
      await clock.advance(pause);
      for (let time = 0; call && time < times; time += 1) {
        inFlight.push(balancer.begin(balancer.target(call), group));
        await clock.advance(ms);
        if (status) inFlight.at(-1).responded(status);
        await clock.advance(step.stream_ms ?? 0);
        if (outcome) inFlight.pop().end(outcome);
      }
      for (let time = 0; report && time < times; time += 1) balancer.report(report, outcome);
      for (let turn = 0; turn < (step.turns ?? 0); turn += 1) balancer.pick({ policy: 'automatic' });
      const [a, b, evidence] = [balancer.target('a'), balancer.target('b'), new Evidence(group.service, clock.now())];
      assert.ok(evidence.isSuspect(a.history) || evidence.harm(a, b) <= 0);
      const found = { harm: evidence.harm(a, b), difference: evidence.difference(a, b), points: a.points };
      found.leaving_share = evidence.leavingShare(a, b);
      for (const [name, value] of Object.entries(found)) {
        assert.ok(Math.abs(value - (step[name] ?? value)) <= 0.03, `the ${name} is ${value} in ${JSON.stringify(step)}`);
      }
    }
  },

  async shares({ settings, instances, steps }) {
    let now = 0;
    const clock = { now: () => now, advance: (ms) => (now += ms) };
    const balancer = new Balancer(settingsOf(settings), clock, seeded());
    for (const step of [{ instances }, ...steps]) {
      const { calls = 0, shares = {} } = step;
      await balancerStep(balancer, step, { clock });
      const ids = shareCalls(balancer, clock, step);
      for (const [id, [least, most]] of Object.entries(shares)) {
        const share = (100 * ids.filter((one) => one === id).length) / calls;
        assert.ok(least <= share && share <= most, `${id} has ${share} % in ${JSON.stringify(step)}`);
      }
      if (step.ejected) assert.deepEqual(balancer.ejected(), step.ejected);
    }
  },

  async splits(one, tools) {
    if (one.like) {
      await checks[one.like](one, tools);
      return;
    }
    const share = shareOf(one.metadata);
    assert.deepEqual(share && { hundredths: share.hundredths, group: share.part, guarded: share.isGuarded }, one.share);
  },

  consistent_hash({ key, slot, value, distance: expected, instances, keys = {} }) {
    if (slot !== undefined) assert.equal(slotOf(key), slot);
    if (value !== undefined) assert.equal(distance(value), expected);
    if (!instances) return;
    const balancer = new Balancer(settingsOf(), new FakeClock(), Math.random);
    balancer.update(listingOf(Object.entries(instances).map(([id, weight]) => weighted(id, { weight }))));
    const owners = Object.keys(keys).map((one) => [one, balancer.pick({ policy: 'consistent_hash', key: one }).id]);
    assert.deepEqual(Object.fromEntries(owners), keys);
  },

  async node_selection({ nodes: configured = NODES, client_id: clientId = 'client-12', settings, steps }, { clock, random }) {
    const nodes = new Nodes(settingsOf(settings, { nodes: configured, clientId }), clock, random);
    for (const step of steps) {
      const { tried = [], times = 1, sent_ms_ago: ago = 0 } = step;
      if (step.advance_ms) await clock.advance(step.advance_ms);
      for (let time = 0; step.failure && time < times; time += 1) nodes.failed(step.failure, clock.now() - ago, step.retry_after);
      if (step.success) nodes.succeeded(step.success);
      if (step.discover) nodes.discover(step.discover, step.sender && [step.sender]);
      if ('request' in step) {
        assert.equal(nodes.next(new Set(tried), tried.length === 2), step.request, JSON.stringify(step));
        nodes.asked(step.request);
      }
      if (step.order) assert.deepEqual(nodes.order, step.order);
      if (step.discovered) assert.deepEqual(nodes.discovered, step.discovered);
      if (step.quarantine_ms) assert.deepEqual(Object.fromEntries(nodes.quarantined), step.quarantine_ms);
    }
  },

  async preservation({ settings: given, polls }, { clock, random }) {
    const registry = {}; // the instances and the events that the node has
    const settings = settingsOf({ poll_ms: 1000, ...given }, { nodes: NODES.slice(0, 1) });
    const nodes = new Nodes(settings, clock, random);
    const caller = new Caller(settings, nodes, new FakeCluster((call) => responseOf(registry, call)), clock);
    const view = new View('s', settings);
    for (const poll of polls) {
      Object.assign(registry, poll);
      for (let time = 0; time < (poll.times ?? 1); time += 1) {
        await clock.advance(poll.after_ms ?? settings.pollMs);
        await pollFor({ caller, clock, warn() {} }, view);
        const { endpoints, preserved } = view.listing(clock.now());
        assert.deepEqual([endpoints.map((one) => one.id), preserved], [poll.list, poll.preserved ?? []], JSON.stringify(poll));
      }
    }
  },

  event_stream({ text, events }) {
    const wanted = events.map(({ retry_ms: retryMs, ...event }) => (retryMs === undefined ? event : { ...event, retryMs }));
    const whole = text.map((part) => Buffer.from(part));
    const single = [...Buffer.concat(whole)].map((byte) => Buffer.of(byte));
    for (const pieces of [whole, single]) {
      const parser = new EventParser();
      assert.deepEqual(
        pieces.flatMap((piece) => parser.feed(piece)),
        wanted,
      );
    }
  },

  watch_paths({ settings, services, lists: known, long, path, path_bytes: length }) {
    const watched = new WatchedLists();
    for (const service of known ?? []) {
      watched.add({ name: 'service', data: JSON.stringify({ service, instances: [] }), id: 'c1' }, new Map());
    }
    const found = watched.path([...services, ...(long ? ['x'.repeat(long)] : [])], aliveMs(settingsOf(settings)));
    assert.deepEqual([found, found.length], [path ?? found, length ?? found.length]);
  },

  stream_pauses({ settings, streams }, { random }) {
    const pause = new StreamPause(settingsOf(settings), random);
    const found = streams.map(({ ids, retry_ms: retryMs, untried }) => pause.after(ids > 1, retryMs, untried));
    assert.deepEqual(
      found,
      streams.map((one) => one.wait_ms),
    );
  },

  async watching({ steps }, { clock, random }) {
    const registry = { home: null };
    const settings = settingsOf({}, { nodes: NODES.slice(0, 1) });
    const caller = new Caller(settings, new Nodes(settings, clock, random), new FakeCluster((call) => responseOf(registry, call)), clock);
    const view = new View('s', settings);
    const watched = new WatchedLists();
    for (const step of steps) {
      await clock.advance(100);
      if (step.ends) {
        view.isWatched = false;
        watched.path(['s'], 1000);
      }
      registry.home = step.poll ?? null;
      if (step.poll) await pollFor({ caller, clock, warn() {} }, view);
      const changes = new Map();
      if (watched.add(eventOf(step), changes)) follow(new Map([['s', view]]), watched, changes, clock.now());
      const { endpoints, preserved, up } = view.listing(clock.now());
      const { list, up: wanted = list, cursor = watched.cursor, polled = !view.isWatched } = step;
      const found = [endpoints.map((one) => one.id), preserved, up.map((one) => one.id), watched.cursor, !view.isWatched];
      assert.deepEqual(found, [list, step.preserved ?? [], wanted, cursor, polled], JSON.stringify(step));
    }
  },

  cache_names({ service, file }) {
    assert.equal(fileName(service), file);
  },

  cache_places({ nodes, cache_dir: cacheDir, token, token_file: tokenFile, files, ...environment }) {
    const settings = settle({ nodes, cacheDir, token, tokenFile }, environment);
    assert.equal(Cache.of(settings, { configured: nodes }, null, environment).pathOf('*.jsonl'), files && `${files}.jsonl`);
  },

  cache_contents({ kind, content, document }) {
    assert.deepEqual(
      orNull(() => unpack(Buffer.from(content), kind)),
      document,
    );
  },

  async cache_cleanup({ file, age_s: age, removed }) {
    const folder = await mkdtemp(join(tmpdir(), 'muster-node-'));
    try {
      const written = Date.now() / 1000 - age;
      writeFileSync(join(folder, file), '');
      utimesSync(join(folder, file), written, written);
      await new Cache(folder, null).sweep();
      assert.equal(!existsSync(join(folder, file)), removed);
    } finally {
      await rm(folder, { recursive: true });
    }
  },
};

/** Makes the calls of a step of `shares`. Returns the id of each call's endpoint. */
function shareCalls(balancer, clock, { calls = 0, policy = 'automatic', key, ms = {}, outcomes = {}, status, every = 1, in_flight: most = 1 }) {
  const open = []; // the oldest first
  const end = (call, outcome = 'success') => {
    clock.advance(ms[call.endpoint.id] ?? 10);
    if (status && outcome !== 'success') call.responded(status);
    call.end(outcome);
  };
  const ids = Array.from({ length: calls }, (_, at) => {
    const call = balancer.call({ policy, key: key ?? `key-${at}` });
    const { id } = call.endpoint;
    if (id in outcomes && (at + 1) % every === 0) end(call, outcomes[id]);
    else if (open.push(call) === most) end(open.shift());
    return id;
  });
  for (const call of open) end(call);
  return ids;
}

/** The event of a step of `watching`. */
function eventOf({ event: name, id, full, change, cause, status = 'UP', removed }) {
  const data = (document) => JSON.stringify({ service: 's', ...document });
  if (full) return { name: 'service', id, data: data({ instances: full.map((one) => instance(one)) }) };
  if (!change) return { name, id, data: data({}) };
  return { name: 'change', id, data: data({ id: change, cause, instance: removed ? null : instance(change, { status }) }) };
}

/** Random numbers that are the same in each run. */
function seeded() {
  let count = 0;
  return () => mix((count += 0x9e3779b9) | 0) / 2 ** 32;
}

/** What a step changes around the balancer: the list, the random numbers and the time. */
async function balancerStep(balancer, { instances, random, advance_ms: ms }, tools) {
  tools.value = random ?? tools.value;
  if (instances) balancer.update(listingOf(Object.entries(instances).map(([id, more]) => weighted(id, more))));
  if (ms) await tools.clock.advance(ms);
}

function responseOf({ home, home_events: events = [] }, { path }) {
  if (path.startsWith('/v1/events')) return respond(200, { events: events.map(([id, cause]) => ({ id, cause })) });
  if (home === null) return problem(404, 'unknown-service');
  return respond(200, { instances: home.map((id) => instance(id)) });
}

checks.selection = checks.balancer;

for (const file of readdirSync(DATA).filter((name) => name.endsWith('.json'))) {
  const name = file.replace('.json', '');
  const { cases, random = 0, languages = ['node'] } = JSON.parse(readFileSync(join(DATA, file), 'utf8'));
  if (!languages.includes('node')) continue;
  test(`shared cases: ${name}`, async (context) => {
    for (const [number, one] of cases.entries()) {
      await context.test(`${number}: ${one.name ?? ''}`, async () => {
        const tools = { clock: new FakeClock(), value: one.random ?? random, random: () => tools.value };
        await checks[name](one, tools);
      });
    }
  });
}
