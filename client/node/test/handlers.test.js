/**
 * Goal: a handler of Node 26 gets all that undici's public types promise, whichever part its `fetch` reads.
 * Method: the tests play that handler, so they run with every version of Node.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asOlder } from '../lib/by_name/handlers.js';

/** A converted handler whose request has begun, and the controller that it has got. */
function begun(methods, abort = () => {}) {
  let controller;
  const handler = asOlder({ ...methods, onRequestStart: (given) => (controller = given) });
  handler.onConnect((reason) => abort(reason, handler));
  return { handler, controller };
}

test('the error of an abort finds the controller aborted, and a second abort does nothing', () => {
  const [seen, reason] = [[], new Error('redirected')];
  const onResponseError = (controller, error) => seen.push([controller.aborted, controller.reason, error]);
  const { controller } = begun({ onResponseError }, (error, handler) => handler.onError(error));
  assert.deepEqual([controller.aborted, controller.reason], [false, null]);
  controller.abort(reason);
  controller.abort(new Error('again'));
  assert.deepEqual(seen, [[true, reason, reason]]);
});

test('a failure is no abort', () => {
  const seen = [];
  const { handler } = begun({ onResponseError: (controller) => seen.push(controller.aborted) });
  handler.onError(new Error('reset'));
  assert.deepEqual(seen, [false]);
});

test('a pause lasts until the handler resumes', () => {
  const { handler, controller } = begun({});
  let resumed = 0;
  controller.resume();
  handler.onHeaders(200, [], () => (resumed += 1), 'OK');
  assert.equal(handler.onData(Buffer.from('a')), true);
  controller.pause();
  assert.deepEqual([handler.onData(Buffer.from('b')), controller.paused, resumed], [false, true, 0]);
  controller.resume();
  assert.deepEqual([handler.onData(Buffer.from('c')), controller.paused, resumed], [true, false, 1]);
});

test('the headers come both raw and by name', () => {
  const seen = [];
  const raw = ['Set-Cookie', 'a=1', 'X-One', 'é', 'set-cookie', 'b=2'].map((one) => Buffer.from(one, 'latin1'));
  const onResponseStart = ({ rawHeaders }, status, named, text) => seen.push(rawHeaders, status, { ...named }, text);
  begun({ onResponseStart }).handler.onHeaders(200, raw, () => {}, 'OK');
  assert.deepEqual(seen, [raw, 200, { 'set-cookie': ['a=1', 'b=2'], 'x-one': 'é' }, 'OK']);
});
