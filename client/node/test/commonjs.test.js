import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

test('require gives the same classes as import, and prints nothing', () => {
  const program = `const { Client } = require('muster');
    import('muster').then((imported) => console.log(Client.name, imported.Client === Client));`;
  const options = { cwd: import.meta.dirname, encoding: 'utf8' };
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=commonjs', '-e', program], options);
  assert.deepEqual({ stdout, stderr }, { stdout: 'Client true\n', stderr: '' });
});
