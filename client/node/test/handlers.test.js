/** Goal: the handler of `fetch` gets all that undici's public types promise, whichever part it reads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Controller, headersByName } from '../lib/by_name/handlers.js';

test('an abort finds the controller aborted, and a second abort does nothing', () => {
  const [seen, reason] = [[], new Error('redirected')];
  const controller = new Controller((error) => seen.push([controller.aborted, controller.reason, error]));
  assert.deepEqual([controller.aborted, controller.reason], [false, null]);
  controller.abort(reason);
  controller.abort(new Error('again'));
  assert.deepEqual(seen, [[true, reason, reason]]);
});

test('a pause lasts until the handler resumes', () => {
  const controller = new Controller(() => {});
  let resumed = 0;
  controller.beginResponse([], () => (resumed += 1));
  controller.resume();
  controller.pause();
  assert.deepEqual([controller.paused, resumed], [true, 0]);
  controller.resume();
  assert.deepEqual([controller.paused, resumed], [false, 1]);
});

test('the headers come both raw and by name', () => {
  const raw = ['Set-Cookie', 'a=1', 'X-One', 'é', 'set-cookie', 'b=2'].map((one) => Buffer.from(one, 'latin1'));
  const controller = new Controller(() => {});
  controller.beginResponse(raw, () => {});
  assert.equal(controller.rawHeaders, raw);
  assert.deepEqual({ ...headersByName(raw) }, { 'set-cookie': ['a=1', 'b=2'], 'x-one': 'é' });
});
