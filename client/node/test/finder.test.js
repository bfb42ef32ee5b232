/**
 * Goal: lists are available at once, and polled in time. Method: the tests determine the responses of the nodes, and
 * move the clock.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Client } from '../index.js';
import { Caller } from '../lib/caller.js';
import { Finder } from '../lib/finder.js';
import { Nodes } from '../lib/nodes.js';
import { settle } from '../lib/settings.js';
import { respond, FakeClock, FakeCluster, instance, listOf, problem, settled } from './support.js';

function made(...rules) {
  return madeWith({}, ...rules);
}

function madeWith(options, ...rules) {
  const clock = new FakeClock();
  const cluster = new FakeCluster(...rules);
  const client = new Client(
    { nodes: ['http://n:1', 'http://m:1'], clientId: 'me', ...options },
    { transport: cluster, clock, random: () => 0.5 },
  );
  const warnings = [];
  client.on('warning', (warning) => warnings.push(warning.message));
  return { clock, cluster, client, warnings, service: client.service('Prices') };
}

const lists = (give) => (call) => (call.path === '/v1/services/prices' ? give(call) : null);
const events =
  (...found) =>
  (call) =>
    call.path.startsWith('/v1/events') ? respond(200, { events: found }) : null;
const abc = listOf(instance('c'), instance('a'), instance('b'));
const ids = (listing) => listing.endpoints.map((one) => one.id).join('');

test('the first call polls the service, and later polls send the tag', async () => {
  const { service, cluster, clock, client } = made(lists((call) => (call.headers['If-None-Match'] ? respond(304) : abc)));
  const [one, two] = await Promise.all([service.find(), service.find()]);
  assert.deepEqual([ids(one), one.state, one.source, ids(two)], ['abc', 'fresh', 'registry', 'abc']);
  await clock.advance(10_000);
  const asked = cluster.asked('GET', 'prices');
  assert.deepEqual(
    asked.map((call) => call.headers['If-None-Match']),
    [undefined, 'W/"c,a,b"', 'W/"c,a,b"'],
  );
  assert.deepEqual([client.stats().polls, client.stats().notModified], [3, 2]);
});

test('an unknown service is an empty list', async () => {
  const { service, cluster, clock } = made(lists(() => problem(404, 'unknown-service')));
  assert.deepEqual([ids(await service.find()), (await service.find()).state], ['', 'fresh']);
  await assert.rejects(service.pick(), { code: 'ERR_MUSTER_NO_ENDPOINT' });
  cluster.rules = [lists(() => abc)];
  await clock.advance(5000);
  assert.equal(ids(await service.find()), 'abc');
});

test('the first call waits for a limited time, later calls do not wait', async () => {
  const { service, clock } = made(lists(() => new Promise(() => {})));
  const finding = service.find();
  await clock.advance(2999);
  let isDone = false;
  finding.then(() => {
    isDone = true;
  });
  await settled();
  assert.equal(isDone, false);
  await clock.advance(1);
  assert.equal((await finding).state, 'never');
  assert.equal((await service.find()).state, 'never');
});

test('a failed first poll is repeated soon', async () => {
  const { service, clock, cluster } = made();
  const finding = service.find();
  await clock.advance(300);
  cluster.rules = [lists(() => abc)];
  await clock.advance(300);
  assert.equal(ids(await finding), 'abc');
});

test('a healthy registry replaces a list from disk in time', async () => {
  const cacheDir = await mkdtemp(join(tmpdir(), 'muster-node-'));
  try {
    const before = madeWith(
      { cacheDir },
      lists(() => abc),
    );
    await before.service.find();
    await before.client.close();
    const healthy = madeWith(
      { cacheDir },
      lists(() => listOf(instance('a'), instance('b'), instance('d'))),
    );
    assert.equal(ids(await healthy.service.find()), 'abd');
    await healthy.client.close();
    const dead = madeWith({ cacheDir });
    assert.deepEqual([ids(await dead.service.find()), (await dead.service.find()).state], ['abd', 'cached_only']);
    const silent = madeWith(
      { cacheDir },
      lists(() => new Promise(() => {})),
    );
    const finding = silent.service.find();
    while (!silent.cluster.calls.length) await settled();
    await silent.clock.advance(500);
    assert.equal(ids(await finding), 'abd');
  } finally {
    await rm(cacheDir, { recursive: true });
  }
});

test('a failed poll changes only the age', async () => {
  const { service, cluster, clock } = made(lists(() => abc));
  await service.find();
  for (const fault of [respond(500), respond(200, { nothing: 1 }), respond(404, {}), respond(302), respond(204)]) {
    cluster.rules = [lists(() => fault)];
    await clock.advance(5000);
    assert.equal(ids(await service.find()), 'abc');
  }
  assert.deepEqual([(await service.find()).state, (await service.find()).ageMs], ['stale', 25_000]);
});

test('node discovery is repeated soon after a failure', async () => {
  for (const [peersMs, wanted] of [
    [300_000, 5],
    [1000, 25],
  ]) {
    const clock = new FakeClock();
    const cluster = new FakeCluster(
      lists(() => abc),
      (call) => (call.path === '/v1/peers' ? respond(503) : null),
    );
    const options = { nodes: ['http://n:1'], clientId: 'me', peersMs, quarantineMs: 1, quarantineMaxMs: 1 };
    const client = new Client(options, { transport: cluster, clock, random: () => 0.5 });
    await client.service('prices').find();
    await clock.advance(24_500);
    const count = cluster.asked('GET', '/v1/peers').length;
    assert.ok(count >= wanted - 1 && count <= wanted, String(count));
  }
});

test('nodes are discovered after the first response', async () => {
  const peers = (call) => (call.path === '/v1/peers' ? respond(200, { nodes: ['http://o:1'] }) : null);
  const { service, client, cluster, clock } = made(
    lists(() => abc),
    peers,
  );
  await service.find();
  await settled();
  const shown = await client.nodes();
  assert.equal(shown.nodes.length, 3);
  assert.ok(shown.discovered.includes('http://o:1'));
  await clock.advance(299_000);
  assert.equal(cluster.asked('GET', '/v1/peers').length, 1);
  await clock.advance(1000);
  assert.equal(cluster.asked('GET', '/v1/peers').length, 2);
});

test('a disk that hangs does not stop the program from ending', async () => {
  const clock = new FakeClock();
  const settings = settle({ nodes: ['http://n:1'], clientId: 'me' });
  const random = () => 0.5;
  const caller = new Caller(settings, new Nodes(settings, clock, random), new FakeCluster(lists(() => abc)), clock);
  const cache = { sweep: async () => {}, read: async () => null, write: () => new Promise(() => {}) };
  const finder = new Finder({ settings, caller, cache, clock, random, warn: assert.fail });
  await finder.find('prices');
  finder.stop();
  const stopped = finder.stopped();
  await clock.advance(1000);
  await stopped;
});

test('the number of services is limited, and a closed client finds none', async () => {
  const { client, clock, cluster } = made((call) => (call.path.includes('never') ? listOf() : abc));
  for (let number = 0; number < 300; number += 1) await client.service(`never${number}`).find();
  for (let number = 0; number < 256; number += 1) await client.service(`s${number}`).find();
  await assert.rejects(client.service('one-more').find(), { code: 'ERR_MUSTER_LIMIT', message: /256/ });
  await clock.advance(599_000);
  await client.service('s1').find();
  await clock.advance(1000);
  await client.service('one-more').find();
  const count = cluster.calls.length;
  await clock.advance(6000);
  assert.ok(cluster.calls.length - count <= 4, 'services that were not used for 10 minutes are no longer polled');
  await client.close();
  assert.equal((await client.service('s1').find()).source, 'registry');
  const closed = made().client;
  await closed.close();
  await assert.rejects(closed.service('x').find(), { code: 'ERR_MUSTER_CLOSED' });
});

test('at most eight polls run at the same time, those without a list first', async () => {
  const { client, clock, cluster } = made((call) => (call.path === '/v1/peers' ? null : abc));
  for (let number = 0; number < 20; number += 1) await client.service(`s${number}`).find();
  await settled();
  const before = cluster.calls.length;
  const waiting = [];
  cluster.rules = [() => new Promise((go) => waiting.push(() => go(abc)))];
  await clock.advance(5000);
  assert.equal(cluster.calls.length - before, 8);
  client.service('new').find();
  await settled();
  waiting.shift()();
  await settled();
  assert.equal(cluster.calls.at(-1).path, '/v1/services/new');
});

test('a weight that cannot be read causes one warning', async (context) => {
  const { mock } = context.mock.method(process, 'emitWarning', () => {});
  let weight = '';
  const transport = new FakeCluster(({ path }) => path.startsWith('/v1/services/') && listOf(instance('a', { metadata: { weight } })));
  const clock = new FakeClock();
  const client = new Client({}, { transport, clock });
  for (const next of ['heavy', '1.5', '']) {
    assert.equal((await client.service('s').pick()).weight, 100);
    weight = next;
    await clock.advance(6000);
  }
  assert.equal(mock.callCount(), 1);
  assert.match(mock.calls[0].arguments[0], /^the weight "heavy" of "a" in s cannot be read/);
});
