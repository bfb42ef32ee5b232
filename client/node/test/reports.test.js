/**
 * Goal: the nodes learn of ejections and of the calls to each version, and a report disturbs nothing else. Method: the
 * tests move the clock, and determine the responses of the node.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import http from 'node:http';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Client } from '../index.js';
import { Balancer } from '../lib/balance.js';
import { settle } from '../lib/settings.js';
import { listening } from './instances.js';
import { FakeClock, FakeCluster, instance, listingOf, listOf, respond } from './support.js';

const PLAIN = ['a', 'b', 'c', 'd'].map((id) => instance(id));
const shared = (id, version, share) => instance(id, { metadata: { version, 'muster-share': share } });
const SPLIT = [shared('a', '2.0', '50 guarded'), shared('b', '1.0', '50 others'), shared('c', '0.9', '50 others')];

/** A client, and the reports that it has sent, each with its time. */
function made(instances, answer = respond(204)) {
  const clock = new FakeClock();
  const began = clock.now();
  const sent = [];
  const node = { instances };
  const cluster = new FakeCluster(({ path, document }) => {
    if (path !== '/v1/reports') return path.startsWith('/v1/services/') ? listOf(...node.instances) : null;
    sent.push({ at: clock.now() - began, ...document });
    return answer;
  });
  const settings = { nodes: ['http://n:1', 'http://m:1'], clientId: 'same', pollMs: 30_000 };
  const client = new Client(settings, { transport: cluster, clock, random: () => 0.5 });
  const ejections = () => sent.map(({ at, services }) => [at, services[0].ejected]);
  return { client, clock, node, sent, ejections, service: client.service('s') };
}

async function eject(service, id) {
  for (let time = 0; time < 3; time += 1) await service.report(id, false);
}

test('a caller without trouble sends nothing', async () => {
  const { service, clock, sent } = made(PLAIN);
  for (const outcome of ['success', 'timeout', 'timeout', 'success']) await service.report('a', outcome);
  await clock.advance(20_000);
  assert.deepEqual(sent, []);
});

test('an ejection is told at once, and until a while after its end', async () => {
  const { service, clock, ejections } = made(PLAIN);
  await eject(service, 'a');
  await clock.advance(60_000);
  assert.deepEqual(ejections(), [[0, ['a']], [5000, ['a']], [10_000, ['a']], [15_000, ['a']], [20_000, []]]);
});

test('a success takes an endpoint off the report', async () => {
  const { service, clock, ejections } = made(PLAIN);
  await eject(service, 'a');
  await clock.advance(11_000);
  await service.report('a', true);
  await clock.advance(20_000);
  assert.deepEqual(ejections().slice(2), [[10_000, ['a']], [15_000, []]]);
});

test('reports are a second apart', async () => {
  const { service, clock, ejections } = made(PLAIN);
  await eject(service, 'b');
  await clock.advance(100);
  await eject(service, 'a');
  await clock.advance(2000);
  assert.deepEqual(ejections(), [[0, ['b']], [1000, ['a', 'b']]]);
});

test('ended calls are counted by version, and sent once', async () => {
  const { service, clock, sent } = made(SPLIT, respond(503));
  for (const outcome of ['success', 'timeout', 'rejected', 'not_sent', 'cancelled', 'caller_error']) {
    (await service.call({ metadata: { version: '2.0' } })).end(outcome);
  }
  await service.report('b', true);
  await service.report('c', false);
  const open = await service.call({ metadata: { version: '1.0' } });
  await clock.advance(20_000);
  open.end('success');
  await clock.advance(20_000);
  const first = [{ version: '2.0', calls: 4, failures: 2 }, { version: null, calls: 2, failures: 1 }];
  const second = [{ version: null, calls: 1, failures: 0 }];
  assert.deepEqual(sent.map(({ at, services }) => [at, services]), [
    [5000, [{ service: 's', ejected: [], calls: first }]],
    [25_000, [{ service: 's', ejected: [], calls: second }]],
  ]);
});

test('counts end with the split', async () => {
  const { service, clock, node, sent } = made(SPLIT);
  await service.find();
  await clock.advance(29_000);
  await service.report('a', true);
  node.instances = PLAIN;
  await clock.advance(20_000);
  assert.deepEqual(sent, []);
});

test('a retry goes only to a version with an untried endpoint', () => {
  for (const key of [null, 'user-1']) {
    const balancer = new Balancer(settle({ nodes: ['http://n:1'] }), new FakeClock(), () => 0.5);
    balancer.update(listingOf(SPLIT));
    const tried = [];
    for (let time = 0; time < 3; time += 1) tried.push(balancer.call({ key, tried }).endpoint.id);
    assert.deepEqual(tried.toSorted(), ['a', 'b', 'c']);
    assert.equal(balancer.call({ key, tried }), null);
  }
});

test('a failed report harms nothing', async () => {
  for (const status of [null, 400, 429, 500, 401, 403, 404, 405]) {
    const { client, service, clock, sent } = made(PLAIN, status && respond(status, null, { 'retry-after': '30' }));
    const warnings = [];
    client.on('warning', (error) => warnings.push(error));
    await eject(service, 'a');
    await clock.advance(0);
    assert.deepEqual([(await client.nodes()).quarantined, client.stats().lastError], [{}, null]);
    await clock.advance(60_000);
    assert.deepEqual([sent[0].at, sent[1].at], [0, status > 400 && status < 429 ? 60_000 : 5000]);
    assert.deepEqual(warnings, []);
  }
});

test('a request has limits', async () => {
  const many = Array.from({ length: 210 }, (_, at) => shared(`i${100 + at}`, String(at), '1 version'));
  const { client, service, clock, node, sent } = made(many);
  for (const { id } of many.slice(0, 101).reverse()) await eject(service, id);
  node.instances = PLAIN;
  for (let number = 0; number < 149; number += 1) await eject(client.service(`s${number}`), 'a');
  await clock.advance(2000);
  const entries = sent.flatMap((one) => one.services);
  assert.equal(Math.max(...sent.map((one) => one.services.length)), 100);
  assert.equal(new Set(entries.map((one) => one.service)).size, 150);
  const own = entries.filter((one) => one.service === 's');
  assert.deepEqual(own.at(-1).ejected, many.slice(0, 100).map((one) => one.id));
  assert.equal(Math.max(...own.map((one) => one.calls?.length ?? 0)), 17);
});

test('a report that hangs delays neither calls nor close, and none follows it', async () => {
  const callers = new Set(); // the clients have the same `clientId`
  for (let time = 0; time < 2; time += 1) {
    const { client, service, clock, sent } = made(PLAIN, new Promise(() => {}));
    await eject(service, 'a');
    await clock.advance(6000);
    assert.notEqual((await service.pick()).id, 'a');
    await client.close();
    assert.equal(sent.length, 1);
    callers.add(sent[0].caller);
  }
  assert.equal(callers.size, 2);
});

test('a closed client sends nothing', async () => {
  const { client, service, clock, sent } = made(SPLIT);
  await service.report('a', true);
  await client.close();
  await clock.advance(20_000);
  assert.deepEqual(sent, []);
});

test('reports do not keep the program running', async (context) => {
  const node = http.createServer((_, response) => response.end(JSON.stringify({ instances: PLAIN })));
  const program = `
    import { Client } from '${new URL('../index.js', import.meta.url)}';
    const nodes = ['http://127.0.0.1:${await listening(context, node)}'];
    const service = new Client({ nodes, watch: false, ejectMs: 300_000 }).service('s');
    for (let time = 0; time < 3; time += 1) await service.report('a', false);
    console.log(String(await service.ejected()));`;
  const options = ['--input-type=module', '-e', program];
  const { stdout } = await promisify(execFile)(process.execPath, options, { timeout: 30_000 });
  assert.equal(stdout, 'a\n');
});
