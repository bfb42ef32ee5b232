/**
 * Goal: a registration sends the right requests at the right time. Method: the tests determine the responses of the
 * nodes, and move the clock.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../index.js';
import { respond, FakeClock, FakeCluster, healthy, problem, settled } from './support.js';

const O1 = { service: 'Orders', instance: 'o/1', port: 80, address: '10.0.0.1' };

function made(...rules) {
  return madeWith(['http://n:1'], ...rules);
}

function madeWith(nodes, ...rules) {
  const clock = new FakeClock();
  const cluster = new FakeCluster(...rules);
  const client = new Client({ nodes, clientId: 'me', drainMs: 0 }, { transport: cluster, clock, random: () => 0.5 });
  return { clock, cluster, client };
}

test('register as STARTING, then UP', async () => {
  const { client, cluster, clock } = made(healthy);
  const me = await client.register({ ...O1, intervalS: 5, fields: { data_center: { name: 'MyOwn' } }, securePort: 443 });
  assert.equal(cluster.calls[0].url, 'http://n:1/v1/services/orders/instances/o%2F1');
  assert.deepEqual(cluster.calls[0].document, {
    port: 80,
    secure_port: 443,
    address: '10.0.0.1',
    lease: { interval_s: 5 },
    data_center: { name: 'MyOwn' },
    status: 'STARTING',
    incarnation: clock.wall(),
  });
  me.up();
  await settled();
  assert.deepEqual(cluster.asked('PUT', '/status')[0].document, { status: 'UP', incarnation: me.incarnation });
  assert.deepEqual([me.state, me.status, me.acknowledged], ['registered', 'UP', 'UP']);
});

test('heartbeats are sent after 0.7 to 1 interval', async () => {
  const { client, cluster, clock } = made(healthy);
  const me = await client.register(O1);
  await clock.advance(8499);
  assert.equal(cluster.asked('PUT', '/renew').length, 0);
  await clock.advance(1);
  assert.equal(cluster.asked('PUT', `/renew?incarnation=${me.incarnation}`).length, 1);
  await clock.advance(85_000);
  assert.equal(me.renewals, 11);
});

test('a forgotten instance registers again, with the same incarnation and status', async () => {
  for (const forgotten of [problem(404, 'unknown-instance'), problem(410, 'cancelled')]) {
    const { client, cluster, clock } = made(healthy);
    const me = await client.register({ ...O1, status: 'UP' });
    cluster.rules = [(call) => (call.path.includes('/renew?') ? forgotten : null), healthy];
    await clock.advance(8500);
    const [first, second] = cluster.asked('PUT', 'o%2F1').filter((call) => call.path.endsWith('o%2F1'));
    assert.deepEqual(second.document, first.document);
    assert.equal(me.state, 'registered');
  }
});

test('a registration continues if a node does not know a parameter of the client', async () => {
  const { client, cluster, clock } = made(
    (call) => (call.path.includes('/renew?') ? problem(400, 'invalid-parameter') : null),
    healthy,
  );
  const me = await client.register(O1);
  await clock.advance(60_000);
  assert.deepEqual([me.state, me.renewals], ['registered', 0]);
  assert.match(me.error.message, /400/);
});

test('410 and 409 end a registration', async () => {
  for (const [status, kind, state] of [
    [410, 'cancelled', 'cancelled'],
    [409, 'stale-incarnation', 'replaced'],
  ]) {
    const { client, cluster, clock } = made(healthy);
    const states = [];
    const me = await client.register(O1);
    me.on('state', (value) => states.push(value));
    cluster.rules = [
      (call) =>
        call.method === 'PUT'
          ? problem(call.path.includes('/renew?') ? 404 : status, call.path.includes('/renew?') ? 'unknown-instance' : kind)
          : null,
    ];
    await clock.advance(8500);
    assert.equal(me.state, state);
    assert.equal(states.at(-1), state);
    assert.match(me.error.message, /as the test wants it/);
    const count = cluster.calls.length;
    await clock.advance(100_000);
    const later = cluster.calls.slice(count).filter((call) => call.method === 'PUT');
    // A cancelled one only asks whether an operator has restored it.
    assert.deepEqual(later.map((call) => call.path.includes('/renew?')), Array(state === 'cancelled' ? 11 : 0).fill(true));
    assert.equal(me.state, state);
  }
});

test('the node chooses the incarnation if the clock was set back', async () => {
  const { client, cluster } = made((call) => (call.document?.incarnation ? problem(410, 'cancelled') : null), healthy);
  const me = await client.register(O1);
  assert.deepEqual([me.state, me.incarnation], ['registered', 7]);
  assert.equal(cluster.asked('PUT').length, 2);
});

test('incarnations increase although the clock does not', async () => {
  const { client, cluster, clock } = made(healthy);
  const first = await client.register(O1);
  await first.cancel();
  clock.shiftMs = -3_600_000;
  const second = await client.register(O1);
  assert.equal(second.incarnation, first.incarnation + 1);
  assert.equal(cluster.asked('DELETE')[0].path, `/v1/services/orders/instances/o%2F1?incarnation=${first.incarnation}`);
});

test('a refused registration rejects, and is not repeated', async () => {
  const { client, cluster, clock } = made(() => problem(400, 'invalid-field', 'port is wrong'));
  await assert.rejects(client.register(O1), { code: 'ERR_MUSTER_REFUSED', detail: 'port is wrong' });
  assert.equal(client.registration('orders', 'o/1').state, 'refused');
  await clock.advance(100_000);
  assert.equal(cluster.asked('PUT').length, 1);
});

test('register resolves without a response, and the client continues to try', async () => {
  const { client, cluster, clock } = made();
  const registering = client.register(O1);
  await clock.advance(3000);
  const me = await registering;
  assert.equal(me.state, 'registering');
  assert.match(me.error.message, /no node responded/);
  assert.equal(cluster.asked('PUT').length, 5, '0, then 187.5, 375, 750, 1500 ms apart');
  cluster.rules = [healthy];
  await clock.advance(10_000);
  assert.equal(me.state, 'registered');
});

test('a status is sent until a node accepts it', async () => {
  const { client, cluster, clock } = made(healthy);
  const me = await client.register(O1);
  let lost = 2;
  cluster.rules = [(call) => (call.path.endsWith('/status') && lost-- > 0 ? respond(500) : null), healthy];
  me.up();
  await settled();
  assert.equal(me.acknowledged, 'STARTING');
  await clock.advance(2000);
  assert.equal(me.acknowledged, 'UP');
  assert.equal(cluster.asked('PUT', '/status').length, 3);
});

test('leaving sets OUT_OF_SERVICE, drains with heartbeats, then cancels', async () => {
  const { client, cluster, clock } = made(healthy);
  const me = await client.register({ ...O1, status: 'UP' });
  const leaving = me.cancel({ drainMs: 20_000 });
  await settled();
  assert.deepEqual([me.state, me.acknowledged], ['cancelled', 'OUT_OF_SERVICE']);
  me.up();
  await clock.advance(19_999);
  assert.equal(me.acknowledged, 'OUT_OF_SERVICE', 'later changes are ignored');
  assert.equal(cluster.asked('PUT', '/renew').length, 2);
  assert.equal(cluster.asked('DELETE').length, 0);
  await clock.advance(1);
  assert.equal(await leaving, true);
  const count = cluster.asked('PUT').length;
  await clock.advance(100_000);
  assert.equal(cluster.asked('DELETE').length, 1);
  assert.equal(cluster.asked('PUT').length, count);
});

test('an instance that the registry has forgotten registers again before it drains', async () => {
  const { client, cluster, clock } = made(healthy);
  const me = await client.register({ ...O1, status: 'UP' });
  const forgotten = (call) => (call.path.endsWith('/status') ? problem(404, 'unknown-instance') : null);
  cluster.rules = [forgotten, healthy];
  const leaving = me.cancel({ drainMs: 6000 });
  await clock.advance(5999);
  const again = cluster.asked('PUT').at(-1).document;
  assert.deepEqual([again.status, again.incarnation, again.port], ['OUT_OF_SERVICE', me.incarnation, 80]);
  assert.equal(cluster.asked('DELETE').length, 0);
  await clock.advance(1);
  assert.equal(await leaving, true);
});

test('an instance that no node accepted leaves at once', async () => {
  const { client, cluster, clock } = made();
  const registering = client.register(O1);
  await clock.advance(3000);
  const me = await registering;
  me.cancel({ drainMs: 6000 });
  await settled();
  assert.equal(cluster.calls.at(-1).method, 'DELETE');
});

test('two warnings if no node ever responds', async () => {
  const { client, clock } = made();
  const warnings = [];
  client.on('warning', ({ message }) => warnings.push(message));
  client.register(O1);
  await clock.advance(60_000);
  client.close();
  await clock.advance(2000);
  assert.equal(warnings.length, 2);
  assert.match(warnings[0], /^no node responded to PUT .*orders.*The client continues to try$/);
  assert.equal(warnings[1], 'o/1 of orders is cancelled: no node had accepted its registration');
});

test('a drain starts when a node accepts the status, and ends in time', async () => {
  for (const [takenAfter, cancelledAfter] of [
    [800, 6800],
    [4000, 7000],
    [Infinity, 7000],
  ]) {
    const { client, cluster, clock } = made(healthy);
    const me = await client.register({ ...O1, status: 'UP' });
    const began = clock.now();
    let cancelled = null;
    cluster.rules = [
      (call) => {
        if (call.method === 'DELETE') cancelled = clock.now() - began;
        return null;
      },
      (call) => (call.path.endsWith('/status') && clock.now() < began + takenAfter ? respond(503) : null),
      healthy,
    ];
    const leaving = me.cancel({ drainMs: 6000 });
    await clock.advance(8000);
    assert.equal(await leaving, true);
    assert.ok(cancelled >= cancelledAfter && cancelled <= Math.min(cancelledAfter + 1000, 7000), `${takenAfter}: ${cancelled}`);
  }
});

test('if a node hangs, there is still time for the cancel', async () => {
  const { client, cluster, clock } = madeWith(['http://n:1', 'http://m:1', 'http://o:1'], healthy);
  const me = await client.register(O1);
  const { current } = await client.nodes();
  const hanging = (call) =>
    call.node === current ? new Promise((resolve) => clock.after(call.totalMs, () => resolve(respond(503)))) : null;
  cluster.rules = [hanging, healthy];
  const leaving = me.cancel({ drainMs: 0 });
  await clock.advance(2000);
  assert.equal(await leaving, true);
});

test('the back-off starts anew with the cancel', async () => {
  for (const drainMs of [0, 20_000]) {
    const { client, cluster, clock } = made(healthy);
    const me = await client.register(O1);
    cluster.rules = [];
    await clock.advance(30_000);
    const leaving = me.cancel({ drainMs });
    await clock.advance(drainMs ? drainMs + 1100 : 500);
    cluster.rules = [healthy];
    await clock.advance(1500);
    assert.equal(await leaving, true);
  }
});

test('the cancel waits for a running request, and is the last request', async () => {
  const { client, cluster, clock } = made(healthy);
  const me = await client.register(O1);
  let go;
  cluster.rules = [
    (call) =>
      call.path.includes('/renew?')
        ? new Promise((resolve) => {
            go = () => resolve(respond(404));
          })
        : null,
    healthy,
  ];
  await clock.advance(8500);
  const leaving = me.cancel({ drainMs: 0 });
  await settled();
  assert.equal(cluster.asked('DELETE').length, 0);
  go();
  assert.equal(await leaving, true);
  assert.equal(cluster.asked('PUT').at(-1).path.includes('/renew?'), true);
});

test('the client stops trying to cancel at the time limit', async () => {
  const { client, cluster, clock } = made((call) => (call.method === 'DELETE' ? respond(503) : null), healthy);
  const me = await client.register(O1);
  const leaving = me.cancel({ drainMs: 0 });
  await clock.advance(2000);
  assert.equal(await leaving, false);
  assert.ok(cluster.asked('DELETE').length > 2);
  assert.equal(me.state, 'cancelled');
});

test('an instance cannot be registered twice, and registrations are limited', async () => {
  const { client } = made(healthy);
  await client.register(O1);
  await assert.rejects(client.register({ ...O1, service: 'ORDERS' }), { code: 'ERR_MUSTER_SETTING', message: /cancel it first/ });
  for (let number = 1; number < 64; number += 1) await client.register({ ...O1, instance: `n${number}` });
  await assert.rejects(client.register({ ...O1, instance: 'one-more' }), { code: 'ERR_MUSTER_LIMIT', message: /64/ });
  await client.registration('orders', 'n5').cancel();
  await client.register({ ...O1, instance: 'one-more' });
  await client.close();
  await assert.rejects(client.register(O1), { code: 'ERR_MUSTER_CLOSED' });
});

test('wrong options are errors', async () => {
  const { client } = made(healthy);
  await assert.rejects(client.register({ ...O1, prot: 80 }), { code: 'ERR_MUSTER_SETTING', message: /no option prot/ });
  await assert.rejects(client.register({ ...O1, status: 'up' }), { code: 'ERR_MUSTER_SETTING', message: /UP, DOWN/ });
  await assert.rejects(client.register({ ...O1, port: 1n }), { code: 'ERR_MUSTER_SETTING' });
  await assert.rejects(client.register(), { code: 'ERR_MUSTER_SETTING' });
  await assert.rejects(client.close({ drainMs: -1 }), { code: 'ERR_MUSTER_SETTING' });
  assert.throws(() => client.registration('orders', 'o/1'), { message: /register it first/ });
});
