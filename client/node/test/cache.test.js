/**
 * Goal: the client ignores damaged files, and a wrong file never stops it. Method: each test has a temporary folder.
 */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, stat, truncate, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cache, fileName, pack, WriteSchedule, unpack } from '../lib/cache.js';
import { Nodes } from '../lib/nodes.js';
import { settle } from '../lib/settings.js';
import { View } from '../lib/view.js';
import { FakeClock, instance, settled } from './support.js';

const nodesOf = (...nodes) => new Nodes(settle({ nodes }), new FakeClock(), () => 0);
const NODES = nodesOf('http://n:1');
const WRITTEN = 'a-3747d14c14f9fe6a.jsonl'; // a.jsonl of this cluster

function inFolder(name, run) {
  test(name, async () => {
    const folder = await mkdtemp(join(tmpdir(), 'muster-node-'));
    try {
      await run(join(folder, 'cache'));
    } finally {
      await rm(folder, { recursive: true });
    }
  });
}

inFolder('files can be read by their owner only', async (folder) => {
  const cache = new Cache(folder, NODES);
  assert.equal(await cache.write('a.jsonl', 'service', { texts: ['ä', '\ud800'] }), true);
  assert.deepEqual(await cache.read('a.jsonl', 'service'), { nodes: ['http://n:1'], texts: ['ä', '\ud800'] });
  assert.deepEqual([(await stat(folder)).mode & 0o777, (await stat(join(folder, WRITTEN))).mode & 0o777], [0o700, 0o600]);
  assert.deepEqual(await readdir(folder), [WRITTEN]);
  assert.deepEqual([cache.writes, cache.errors, cache.ignored], [1, 0, 0]);
  assert.equal((await readFile(join(folder, WRITTEN), 'utf8')).split('\n').length, 3);
});

inFolder('invalid files are ignored and counted', async (folder) => {
  const warnings = [];
  const cache = new Cache(folder, NODES, (error) => warnings.push(error.message));
  const whole = pack('nodes', { nodes: [] });
  const path = join(folder, 'a.jsonl');
  const wrong = [
    Buffer.alloc(0),
    Buffer.from('\n'),
    Buffer.from('{}\n{}\n'),
    Buffer.from('null\nnull\n'),
    whole.subarray(0, -1),
    whole.subarray(0, 20),
    Buffer.from(whole.toString().replace('nodes":[]', 'nodes":[1]')),
    Buffer.from(whole.toString().replace('"format":1', '"format":2')),
    Buffer.concat([whole, Buffer.from('x')]),
    pack('service', {}),
    pack('nodes', []),
    pack('nodes', null),
  ];
  await mkdir(folder);
  for (const content of wrong) {
    await writeFile(path, content);
    assert.equal(await cache.read('a.jsonl', 'nodes'), null, content.toString());
  }
  assert.equal(cache.ignored, wrong.length);
  assert.match(warnings[0], /ignoring the cache file .*a\.jsonl/);
});

inFolder('a missing file is not an error; a folder and a file that is too large are', async (folder) => {
  const cache = new Cache(folder, NODES);
  assert.equal(await cache.read('a.jsonl', 'nodes'), null);
  assert.equal(cache.ignored, 0);
  await mkdir(join(folder, 'a.jsonl'), { recursive: true });
  assert.equal(await cache.read('a.jsonl', 'nodes'), null);
  await writeFile(join(folder, 'b.jsonl'), '');
  await truncate(join(folder, 'b.jsonl'), 64 * 1024 * 1024 + 1);
  assert.equal(await cache.read('b.jsonl', 'nodes'), null);
  assert.equal(cache.ignored, 2);
});

inFolder('files of another cluster are ignored', async (folder) => {
  await new Cache(folder, nodesOf('http://m:1', 'http://n:1')).write('a.jsonl', 'nodes', {});
  const others = new Cache(folder, nodesOf('http://o:1'));
  assert.equal(await others.read('a.jsonl', 'nodes'), null);
  assert.deepEqual((await new Cache(folder, NODES).read('a.jsonl', 'nodes')).nodes.sort(), ['http://m:1', 'http://n:1']);
  await writeFile(join(folder, 'b.jsonl'), pack('service', { service: 'b' }));
  assert.equal(await others.read('b.jsonl', 'service'), null);
  assert.deepEqual([others.ignored, others.lastError], [0, null]);
});

inFolder('a failed write is counted and leaves nothing behind', async (folder) => {
  await writeFile(folder, 'a file where the folder should be');
  const cache = new Cache(folder, NODES);
  assert.equal(await cache.write('a.jsonl', 'nodes', {}), false);
  assert.match(cache.lastError, /cannot write a\.jsonl .*set cacheDir to another folder/);
  await rm(folder);
  await mkdir(join(folder, WRITTEN), { recursive: true });
  assert.equal(await cache.write('a.jsonl', 'nodes', {}), false);
  assert.deepEqual(await readdir(folder), [WRITTEN]);
  assert.equal(cache.errors, 2);
});

test('a folder that cannot be created is an error', async () => {
  const cache = new Cache('/proc/muster/cache', NODES);
  assert.equal(await cache.write('a.jsonl', 'nodes', {}), false);
  assert.match(cache.lastError, /ENOENT/);
});

test('after each failed write, the next one waits longer', () => {
  const pace = new WriteSchedule();
  const waits = [false, false, false, ...Array(20).fill(false), true].map((isDone) => {
    pace.wrote(0, isDone);
    return [1000, 2000, 4000, 60_000].find((ms) => !pace.isOpen(ms - 1) && pace.isOpen(ms));
  });
  assert.deepEqual(
    [waits.slice(0, 3), waits.slice(-2)],
    [
      [1000, 2000, 4000],
      [60_000, 1000],
    ],
  );
});

test('without a folder nothing is written', async () => {
  const cache = new Cache(null, NODES);
  assert.equal(await cache.write('a.jsonl', 'nodes', {}), true);
  assert.equal(await cache.read('a.jsonl', 'nodes'), null);
  assert.equal(cache.writes, 0);
});

inFolder('a list from disk has its age, unless the clock was set back', async (folder) => {
  const clock = new FakeClock();
  const cache = new Cache(folder, NODES);
  const read = async (confirmedAt, more = {}) => {
    await cache.write(fileName('s'), 'service', {
      service: 's',
      confirmed_at_ms: confirmedAt,
      etag: 'W/"x"',
      instances: [instance('a')],
      ...more,
    });
    const view = new View('s', settle());
    await view.read(cache, clock);
    return view;
  };
  const young = await read(clock.wall() - 5000);
  assert.deepEqual(
    [young.listing(clock.now()).source, young.listing(clock.now()).state, young.listing(clock.now() + 10).ageMs],
    ['disk', 'cached_only', 5010],
  );
  assert.equal(young.tag, 'W/"x"');
  assert.equal((await read(clock.wall() + 5000)).listing(clock.now()).ageMs, null);
  const many = { instances: ['a', 'b', 'c', 'd'].map((id) => instance(id)) };
  assert.equal((await read(clock.wall() - 3_600_000, many)).isSuspicious(new Map([['a', { document: {} }]])), true);
  assert.equal((await read(clock.wall() - 3_600_001, many)).isSuspicious(new Map([['a', { document: {} }]])), false);
  assert.equal((await read(0, { service: 'other' })).hasList, false);
  assert.equal((await read(0, { instances: [{ id: 'a' }] })).hasList, false);
  assert.equal(cache.ignored, 2);
});

inFolder('a folder that cannot be used is reported once', async (folder) => {
  await writeFile(folder, 'a file where the folder should be');
  const warnings = [];
  const onWarning = (warning) => warnings.push(warning);
  process.on('warning', onWarning);
  try {
    const cache = new Cache(folder, NODES);
    for (let time = 0; time < 3; time += 1) assert.equal(await cache.write('a.jsonl', 'nodes', {}), false);
    await settled();
    assert.deepEqual([warnings.length, warnings[0].code], [1, 'ERR_MUSTER_CACHE']);
    assert.ok(warnings[0].message.includes(folder) && warnings[0].message.includes('set cacheDir'), warnings[0].message);
  } finally {
    process.off('warning', onWarning);
  }
});
