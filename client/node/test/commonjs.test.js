import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import * as imported from '../index.js';

const client = fileURLToPath(new URL('..', import.meta.url));

function build(folder, ...flags) {
  const script = join(folder, 'build_commonjs.js');
  const { status, stderr } = spawnSync(process.execPath, [script, ...flags], { encoding: 'utf8' });
  return { status, stderr };
}

test('the generated files are current', () => {
  assert.deepEqual(build(client, '--check'), { status: 0, stderr: '' });
});

test('a change of a source outdates its generated file until the next build', (t) => {
  const copy = mkdtempSync(join(tmpdir(), 'muster-test-'));
  t.after(() => rmSync(copy, { recursive: true }));
  cpSync(client, copy, { recursive: true });
  appendFileSync(join(copy, 'lib/clock.js'), '// changed\n');
  appendFileSync(join(copy, 'index.d.ts'), '// changed\n');
  const { status, stderr } = build(copy, '--check');
  assert.equal(status, 1);
  assert.match(stderr, /^index\.cjs is outdated.*\nindex\.d\.cts is outdated/);
  build(copy);
  assert.equal(build(copy, '--check').status, 0);
});

test('require gives the same names as import', () => {
  assert.deepEqual(Object.keys(createRequire(import.meta.url)('../index.cjs')).sort(), Object.keys(imported));
});
