/** Goal: a list knows its age, and is written to disk after a change. Method: the tests pass responses and times. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endpointsOf } from '../lib/listing.js';
import { settle } from '../lib/settings.js';
import { View } from '../lib/view.js';
import { instance } from './support.js';

const some = (...ids) => endpointsOf({ instances: ids.map((id) => instance(id)) });
const shown = (view, now = 0) =>
  view
    .listing(now)
    .endpoints.map((one) => one.id)
    .join('');

test('instances of an outdated list are not remembered', async () => {
  const view = new View('s', settle());
  const stored = { service: 's', confirmed_at_ms: 0, instances: ['a', 'b', 'c'].map((id) => instance(id)) };
  await view.read({ read: async () => stored }, { now: () => 0, wall: () => 4_000_000 });
  view.accept(some('x'), 0);
  assert.equal(view.isSuspicious(some('x')), false);
});

test('a list from disk that no node has confirmed is not written again', async () => {
  const stored = { service: 's', confirmed_at_ms: 0, instances: [instance('a')] };
  const view = new View('s', settle());
  await view.read({ read: async () => stored }, { now: () => 0, wall: () => 4_000_000 });
  assert.equal(view.isWriteDue(400_000), false);
  view.forget([{ id: 'a', cause: 'cancelled' }], some());
  assert.deepEqual([view.isWriteDue(400_000), view.isDirty], [false, false]);
  view.accept(some('b'), 400_000);
  assert.deepEqual([view.isWriteDue(400_000), view.isDirty], [true, true]);
});

test('an instance that was removed on purpose leaves the list', () => {
  const view = new View('s', settle());
  view.accept(some('a', 'b', 'c'), 0);
  view.forget(
    [
      { id: 'a', cause: 'cancelled' },
      { id: 'c', cause: 'cancelled' },
    ],
    some('c'),
  );
  assert.equal(shown(view), 'bc', 'what the response has stays');
});

test('a response without changes keeps the list, and what is computed from it', () => {
  const view = new View('s', settle());
  view.accept(some('b', 'a'), 0);
  const { endpoints } = view.listing(0);
  view.accept(some('a', 'b'), 1);
  assert.equal(view.listing(1).endpoints, endpoints);
  view.accept(some('a', 'b', 'c'), 2);
  assert.equal(shown(view), 'abc');
});

test('the state depends on the age of the list', () => {
  const view = new View('s', settle({ pollMs: 1000 }));
  assert.deepEqual([view.listing(0).state, view.listing(0).ageMs, view.listing(0).source], ['never', null, 'none']);
  view.accept(some('a'), 0);
  assert.deepEqual([view.listing(3000.1).state, view.listing(3000.1).ageMs], ['stale', 3001]);
  assert.deepEqual([view.listing(3000).state, view.listing(3001).state, view.listing(3001).ageMs], ['fresh', 'stale', 3001]);
});

test('the file is written when the content changes, and every 5 minutes', async () => {
  const written = [];
  const cache = { write: async (_name, _kind, document) => Boolean(written.push(document)) };
  const clock = { now: () => clock.time, wall: () => 5000 + clock.time, time: 0 };
  const view = new View('s', settle());
  assert.equal(view.isWriteDue(0), false);
  view.accept(some('a'), 0);
  view.tag = 'W/"1"';
  assert.equal(view.isWriteDue(0), true);
  await view.write(cache, clock);
  view.accept(some('a'), 500);
  assert.equal(view.isWriteDue(10_000), false);
  assert.equal(view.isWriteDue(300_000), true);
  view.accept(some(), 600);
  view.accept(some('b'), 700);
  assert.equal(view.isWriteDue(999), false, 'at most once a second');
  assert.equal(view.isWriteDue(1000), true);
  assert.deepEqual([written[0].etag, written[0].confirmed_at_ms, written[0].instances.length], ['W/"1"', 5000, 1]);
});

test('a service without instances has no file', () => {
  const view = new View('s', settle());
  view.accept(some(), 0);
  assert.equal(view.isWriteDue(1_000_000), false);
});

test('the file has no tag while instances are preserved', async () => {
  let written;
  const cache = { write: async (_name, _kind, document) => Boolean((written = document)) };
  const view = new View('s', settle());
  view.accept(some('a', 'b'), 0);
  view.tag = 'W/"1"';
  view.accept(some(), 10);
  await view.write(cache, { now: () => 10, wall: () => 10 });
  assert.deepEqual([written.etag, written.instances.map((one) => one.id)], ['', ['a', 'b']]);
});
