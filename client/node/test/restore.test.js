/**
 * Goal: an instance that someone else has cancelled returns if an operator restores it, and only then. Method: the
 * tests determine the responses of the node, and move the clock.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../index.js';
import { FakeClock, FakeCluster, healthy, respond } from './support.js';

const O1 = { service: 's', instance: 'i', port: 1, address: '127.0.0.1', status: 'UP' };
const INTERVAL_MS = 8500; // with its jitter
const NEXT = 1_800_000_000_000;

function gone(status, replacement) {
  const kind = { 404: 'unknown-instance', 409: 'stale-incarnation', 410: 'cancelled' }[status] ?? 'invalid-field';
  return respond(status, { type: `urn:muster:problem:${kind}`, detail: 'gone', replacement, next_incarnation: NEXT });
}

/** `answer` sets the response to each PUT, except that the node accepts the incarnation NEXT. */
async function registered() {
  const clock = new FakeClock();
  const cluster = new FakeCluster(healthy);
  const client = new Client({ nodes: ['http://n:1'] }, { transport: cluster, clock, random: () => 0.5 });
  const me = await client.register(O1);
  const warnings = [];
  client.on('warning', (error) => warnings.push(error.message));
  const answer = (response) => {
    const isNext = (call) => call.document?.incarnation === NEXT || call.path.endsWith(`=${NEXT}`);
    cluster.rules = [(call) => (isNext(call) ? healthy(call) : call.method === 'PUT' && response)];
  };
  return { client, clock, cluster, me, warnings, answer };
}

async function cancelled() {
  const made = await registered();
  made.answer(gone(410, 'cancelled'));
  await made.clock.advance(INTERVAL_MS);
  assert.equal(made.me.state, 'cancelled');
  made.cluster.calls = [];
  made.warnings.length = 0;
  return made;
}

test('it returns with its present status', async () => {
  for (const status of [409, 410]) {
    const { clock, cluster, me, warnings, answer } = await cancelled();
    const states = [];
    me.on('state', (state) => states.push(state));
    me.setStatus('DOWN');
    answer(gone(status, 'restored'));
    await clock.advance(2 * INTERVAL_MS);
    assert.deepEqual([states, me.incarnation, me.acknowledged], [['registered'], NEXT, 'DOWN']);
    assert.equal(cluster.asked('PUT').find((call) => call.document).headers['If-None-Match'], '*');
    assert.deepEqual(warnings, ['i of s is registered again']);
    assert.equal(me.renewals, 2);
  }
});

test('it returns if the restore comes before it has noticed the cancel', async () => {
  const { clock, me, answer } = await registered();
  answer(gone(410, 'restored'));
  await clock.advance(INTERVAL_MS);
  assert.deepEqual([me.state, me.incarnation], ['registered', NEXT]);
});

test('other answers keep it out quietly', async () => {
  const { clock, cluster, me, warnings, answer } = await cancelled();
  const { error } = me;
  const answers = [respond(204), gone(400), gone(404, 'restored')];
  answers.push(gone(410, 'cancelled'), gone(410, 'left'), gone(409, 'registered'));
  for (const response of answers) {
    answer(response);
    await clock.advance(INTERVAL_MS);
  }
  assert.deepEqual(warnings, []);
  answer(null);
  await clock.advance(2 * INTERVAL_MS);
  const heartbeat = `/v1/services/s/instances/i/renew?incarnation=${me.incarnation}`;
  assert.deepEqual(cluster.asked('PUT').map((call) => call.path), Array(answers.length + 2).fill(heartbeat));
  assert.deepEqual([me.state, me.error], ['cancelled', error]);
});

test('it stops asking after an hour', async () => {
  const { clock, cluster, me, answer } = await cancelled();
  await clock.advance(3_600_000);
  answer(gone(410, 'restored'));
  await clock.advance(3 * INTERVAL_MS);
  assert.deepEqual([me.state, cluster.asked('PUT').length], ['cancelled', Math.floor(3_600_000 / INTERVAL_MS)]);
});

test('leaving, closing and registering anew end the wait without a request', async () => {
  for (const end of [({ me }) => me.cancel(), ({ client }) => client.close(), ({ client }) => client.register(O1)]) {
    const made = await cancelled();
    made.cluster.rules = [healthy];
    await end(made);
    await made.clock.advance(3 * INTERVAL_MS);
    assert.deepEqual(made.cluster.calls.filter((call) => call.path.endsWith(`=${made.me.incarnation}`)), []);
    assert.equal(made.me.state, 'cancelled');
  }
});
