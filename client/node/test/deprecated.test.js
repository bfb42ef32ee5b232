/**
 * Goal: the names of earlier releases work as they did, and programs that use the new names do not notice them.
 * Method: passes, reads, copies and compares them. tests/compatibility/clients runs the programs of these releases.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Listing } from '../index.js';
import { settle } from '../lib/settings.js';

test('holdMs is preserveMs', () => {
  const wanted = settle({ clientId: 'c', preserveMs: 5 }, {});
  for (const given of [{ holdMs: 5 }, { holdMs: 5, preserveMs: 5 }, { holdMs: undefined, preserveMs: 5 }]) {
    const settings = settle({ clientId: 'c', ...given }, {});
    assert.deepEqual(settings, wanted);
    assert.deepEqual([settings.holdMs, settings.preserveMs], [5, 5]);
  }
  assert.equal(settle({}, {}).holdMs, 0);
  assert.ok(!Object.keys(wanted).includes('holdMs'));
  assert.throws(() => (wanted.holdMs = 6), TypeError);
});

test('a copy of the settings takes a change under either name', () => {
  const before = settle({ holdMs: 5 }, {});
  for (const change of [{ holdMs: 7 }, { preserveMs: 7 }, { holdMs: 0 }]) {
    assert.equal(settle({ ...before, ...change }, {}).preserveMs, Object.values(change)[0]);
  }
  assert.deepEqual(settle(before, {}), before);
});

test('errors name holdMs', () => {
  for (const [wrong, message] of [
    [{ holdMs: 5, preserveMs: 6 }, /holdMs .* preserveMs/],
    [{ holdMs: 0, preserveMs: 6 }, /holdMs .* preserveMs/],
    [{ holdMs: 5, preserveMs: 0 }, /holdMs .* preserveMs/],
    [{ holdMs: -1 }, /^holdMs is -1/],
  ])
    assert.throws(() => settle(wrong, {}), { code: 'ERR_MUSTER_SETTING', message });
});

test('missing is preserved', () => {
  const fields = { service: 's', source: 'registry', state: 'fresh', ageMs: 0, endpoints: [] };
  const { missing } = new Listing({ ...fields, preserved: ['a'] });
  assert.deepEqual(missing, ['a']);
  assert.deepEqual({ ...new Listing({ ...fields, missing }) }, { ...fields, preserved: ['a'] });
});
