/** Goal: a balancer keeps no more than it needs, and explains mistakes. Method: lists that the tests write. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Balancer } from '../lib/balance.js';
import { settle } from '../lib/settings.js';
import { collected, FakeClock, instance, listingOf } from './support.js';

function balancerOf(...ids) {
  const balancer = new Balancer(settle({}), new FakeClock(), () => 0);
  balancer.update(listingOf(ids.map((id) => instance(id))));
  return balancer;
}

test('a report about an endpoint that is not listed changes nothing', () => {
  const balancer = balancerOf('a', 'b');
  for (let time = 0; time < 9; time += 1) balancer.report('x', 'timeout');
  balancer.update(listingOf([instance('a'), instance('x')]));
  assert.deepEqual([balancer.ejected(), balancer.target('x').points], [[], 100]);
});

test('mistakes are errors that name the choices', () => {
  const balancer = balancerOf('a');
  const wrong = (message) => ({ code: 'ERR_MUSTER_SETTING', message });
  assert.throws(() => balancer.pick({ policy: 'best' }), wrong(/round_robin/));
  assert.throws(() => balancer.pick({ policy: 'consistent_hash' }), wrong(/key .* string/));
  assert.throws(() => balancer.report('a', 'bad'), wrong(/network_error/));
  const call = balancer.call();
  assert.throws(() => call.end(), wrong(/network_error/));
  assert.equal(balancer.target('a').history.inFlight, 1);
});

test('a call ends once', () => {
  const balancer = balancerOf('a');
  const call = balancer.call();
  call.end('timeout');
  call.end('network_error');
  assert.deepEqual([balancer.target('a').history.inFlight, balancer.target('a').points], [0, 95]);
});

test('a call that the program forgets is not measured', async () => {
  const balancer = balancerOf('a');
  balancer.call();
  await collected(() => balancer.target('a').history.inFlight === 0);
  assert.equal(balancer.target('a').points, 100);
});

test('a rejection is a success without a length, and attracts calls only from an endpoint that fails', async () => {
  for (const policy of ['automatic', 'least_active', 'adaptive']) {
    const clock = new FakeClock();
    const balancer = new Balancer(settle({}), clock, () => 0);
    balancer.update(listingOf([instance('a'), instance('b')]));
    const busy = Array.from({ length: 9 }, () => balancer.begin(balancer.target('a')));
    await clock.advance(1000);
    balancer.begin(balancer.target('b')).end('rejected');
    assert.deepEqual([balancer.target('b').points, balancer.target('b').history.length.count], [101, 0]);
    assert.equal(balancer.pick({ policy }).id, 'a');
    busy.pop().end('timeout');
    assert.deepEqual([balancer.pick({ policy }).id, balancer.pick({ policy }).id], ['b', 'b']);
  }
});

test('a key without a policy has one owner', () => {
  const balancer = balancerOf('a', 'b', 'c', 'd', 'e');
  const { id } = balancer.pick({ policy: 'consistent_hash', key: 'user-7' });
  for (let time = 0; time < 10; time += 1) {
    assert.deepEqual([balancer.pick({ key: 'user-7' }).id, balancer.call({ key: 'user-7' }).endpoint.id], [id, id]);
  }
});

test('server errors for one key eject nothing, but other failures do', () => {
  for (const [outcome, keyAt, count] of [['server_error', () => 'k', 0], ['timeout', () => 'k', 1], ['server_error', String, 1]]) {
    const balancer = balancerOf('a', 'b');
    const owner = balancer.pick({ policy: 'consistent_hash', key: 'k' }).id;
    for (let at = 0; at < 40; at += 1) {
      const call = balancer.call({ policy: 'consistent_hash', key: keyAt(at) });
      call.end(call.endpoint.id === owner ? outcome : 'success');
    }
    assert.equal(balancer.ejected().length, count, outcome);
  }
});

test('after a failure, one pick may take no turn', () => {
  const balancer = new Balancer(settle({}), new FakeClock(), () => 0.5);
  balancer.update(listingOf(['a', 'b', 'c'].map((id) => instance(id))));
  const picks = (length) => Array.from({ length }, () => balancer.pick({ policy: 'automatic' }).id).join('');
  assert.equal(picks(2), 'bc');
  balancer.report('c', 'server_error');
  assert.equal(picks(3), 'bab');
});

test('the own zone is preferred only as far as its weight allows', () => {
  for (const [random, expected] of [[0.3, 11], [0.4, 1]]) {
    const balancer = new Balancer(settle({ zone: 'near' }), new FakeClock(), () => random);
    balancer.update(listingOf([instance('a', { zone: 'near', metadata: { weight: '10' } }), instance('b', { zone: 'far' })]));
    const ids = Array.from({ length: 11 }, () => balancer.pick({ policy: 'automatic' }).id);
    assert.equal(ids.filter((id) => id === 'a').length, expected);
  }
});
