/**
 * Goal: a slow name service does not keep the client from its nodes.
 * Method: each result arrives after its caller has given up.
 */
import assert from 'node:assert/strict';
import dns from 'node:dns/promises';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { addressesOf } from '../lib/lookup.js';

test('a late result serves the next caller, until the name service says that the name is gone', async (t) => {
  let end;
  t.mock.method(dns, 'lookup', () => new Promise((resolve, reject) => (end = { resolve, reject })));
  const counts = [];
  for (const code of [null, 'EAI_AGAIN', 'ENOTFOUND', null]) {
    counts.push((await addressesOf('name', 1).catch(() => [])).length);
    if (code) end.reject({ code });
    else end.resolve([{ address: '10.0.0.1', family: 4 }]);
    await setImmediate();
  }
  assert.deepEqual(counts, [0, 1, 1, 0]);
});
