/**
 * Goal: a program that ends cancels its registrations. Method: the tests run small programs with a server that records
 * their requests.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import { test } from 'node:test';
import { respond, healthy, listOf } from './support.js';

const INDEX = new URL('../index.js', import.meta.url).href;

/** A node that records its requests. */
async function withNode(run) {
  const asked = [];
  const server = http.createServer(async (request, response) => {
    let body = '';
    for await (const part of request) body += part;
    asked.push(`${request.method} ${request.url.replace(/\?.*/, '')}`);
    if (request.url.startsWith('/v1/watch')) {
      response.writeHead(200).write('event: synced\ndata: {}\nid: 1\n\n');
      return;
    }
    const call = { method: request.method, path: request.url.split('?')[0], document: body ? JSON.parse(body) : {} };
    const given = healthy(call) ?? (call.path === '/v1/services/s' ? listOf() : respond(404));
    response.writeHead(given.status, given.headers).end(given.status === 204 ? undefined : given.body);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await run(`http://127.0.0.1:${server.address().port}`, asked);
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

/** A program that starts with a client of this node. */
function program(node, text) {
  const begin = `
    import { Client } from ${JSON.stringify(INDEX)};
    const client = new Client({ nodes: [${JSON.stringify(node)}], drainMs: 50 });`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', begin + text], { stdio: ['ignore', 'pipe', 'inherit'] });
  return { child, ended: once(child, 'exit') };
}

const REGISTER =
  "const me = await client.register({ service: 's', instance: 'i', status: 'UP' }); await client.service('s').find();";

test('a program with nothing left to do cancels without draining', () =>
  withNode(async (node, asked) => {
    const { ended } = program(node, REGISTER);
    assert.deepEqual(await ended, [0, null]);
    assert.equal(asked.filter((one) => one === 'DELETE /v1/services/s/instances/i').length, 1);
    assert.ok(!asked.includes('PUT /v1/services/s/instances/i/status'));
  }));

test('polling does not keep a program running', () =>
  withNode(async (node) => {
    assert.deepEqual(await program(node, "await client.service('s').find();").ended, [0, null]);
  }));

test('following a stream does not keep a program running', () =>
  withNode(async (node) => {
    const { child, ended } = program(
      node,
      `
      await client.service('s').find();
      while (!client.stats().watching) await new Promise((go) => setTimeout(go, 1));
      process.on('exit', () => process.stdout.write(String(client.stats().watching)));`,
    );
    const [said] = await once(child.stdout, 'data');
    assert.equal(said.toString(), 'true', 'the stream still works');
    assert.deepEqual(await ended, [0, null]);
  }));

test('a program does not end while it awaits the first response', async () => {
  const { child, ended } = program(
    'http://127.0.0.1:1',
    `
    const late = await client.service('s').find();
    process.stdout.write(late.state);`,
  );
  const [said] = await once(child.stdout, 'data');
  assert.equal(said.toString(), 'never');
  assert.deepEqual(await ended, [0, null]);
});

test('SIGTERM drains, cancels, and then ends the program', () =>
  withNode(async (node, asked) => {
    const { child, ended } = program(node, `${REGISTER} client.closeOnSigterm(); setInterval(() => {}, 1e6); console.log('up');`);
    await once(child.stdout, 'data');
    child.kill('SIGTERM');
    assert.deepEqual(await ended, [null, 'SIGTERM']);
    assert.deepEqual(
      asked.filter((one) => /status|DELETE/.test(one)),
      ['PUT /v1/services/s/instances/i/status', 'DELETE /v1/services/s/instances/i'],
    );
  }));

test('with two clients the signal ends the program when both are closed', () =>
  withNode(async (node, asked) => {
    const { child, ended } = program(
      node,
      `${REGISTER}
      const other = new Client({ nodes: [${JSON.stringify(node)}], drainMs: 300 });
      await other.register({ service: 's', instance: 'j' });
      for (const one of [client, other]) one.closeOnSigterm();
      setInterval(() => {}, 1e6); console.log('up');`,
    );
    await once(child.stdout, 'data');
    child.kill('SIGTERM');
    assert.deepEqual(await ended, [null, 'SIGTERM']);
    assert.deepEqual(
      asked.filter((one) => /DELETE/.test(one)),
      ['DELETE /v1/services/s/instances/i', 'DELETE /v1/services/s/instances/j'],
    );
  }));

test('the last client that closes leaves process as it was, and a later one drains again', () =>
  withNode(async (node, asked) => {
    const text = `
      const { deepEqual, notDeepEqual } = await import('node:assert/strict');
      const state = () => [process.emit, Object.hasOwn(process, 'emit'), ...['SIGTERM', 'removeListener'].map((one) => process.listeners(one))];
      process.on('SIGTERM', () => process.exit(me.state === 'cancelled' ? 3 : 4));
      const [before, other] = [state(), new Client({ nodes: client.settings.nodes })];
      for (const one of [client, other]) one.closeOnSigterm();
      await client.close();
      notDeepEqual(state(), before);
      await other.close();
      deepEqual(state(), before);
      const later = new Client({ nodes: client.settings.nodes, drainMs: 0 });
      const me = await later.register({ service: 's', instance: 'i' });
      later.closeOnSigterm(); setInterval(() => {}, 1e6);
      process.kill(process.pid, 'SIGTERM');`;
    assert.deepEqual(await program(node, text).ended, [3, null]);
    assert.ok(asked.includes('DELETE /v1/services/s/instances/i'));
  }));

test('after the close, the signal ends the program, and what another package has put into process.emit stays', async () => {
  const text = `
    client.closeOnSigterm();
    const inner = process.emit;
    const outer = (process.emit = (...values) => inner.apply(process, values));
    await client.close();
    if (process.emit !== outer) process.exit(4);
    setInterval(() => {}, 1e6);
    process.kill(process.pid, 'SIGTERM');`;
  assert.deepEqual(await program('http://127.0.0.1:1', text).ended, [null, 'SIGTERM']);
});

test('a function of the program runs once, after its listeners, although the client was closed before the signal', () =>
  withNode(async (node, asked) => {
    const text = `${REGISTER}
      const running = setInterval(() => {}, 1e6);
      process.exitCode = 0;
      process.on('SIGTERM', () => (process.exitCode += 1));
      client.closeOnSigterm(() => { process.exitCode *= 3; clearInterval(running); });
      await client.close();
      process.kill(process.pid, 'SIGTERM');`;
    assert.deepEqual(await program(node, text).ended, [3, null]);
    assert.equal(asked.filter((one) => one.startsWith('DELETE')).length, 1);
  }));

test('after a close, a call without a function does not end the shutdown of the program', async () => {
  const text = `
    const running = setInterval(() => {}, 1e6);
    client.closeOnSigterm();
    client.closeOnSigterm(() => setImmediate(() => { process.exitCode = 3; clearInterval(running); }));
    await client.close();
    process.kill(process.pid, 'SIGTERM');`;
  assert.deepEqual(await program('http://127.0.0.1:1', text).ended, [3, null]);
});

test('a function that a closed client and its successor share runs once', async () => {
  const text = `
    const running = setInterval(() => {}, 1e6);
    process.exitCode = 2;
    const shutDown = () => { process.exitCode += 1; clearInterval(running); };
    client.closeOnSigterm(shutDown);
    await client.close();
    new client.constructor({ nodes: ['http://127.0.0.1:1'] }).closeOnSigterm(shutDown);
    process.kill(process.pid, 'SIGTERM');`;
  assert.deepEqual(await program('http://127.0.0.1:1', text).ended, [3, null]);
});

test('a function that waits for the signal does not keep a program running', async () => {
  const text = 'client.closeOnSigterm(() => process.exit(5)); await client.close();';
  assert.deepEqual(await program('http://127.0.0.1:1', text).ended, [0, null]);
});

test('the first process of a container ends', () =>
  withNode(async (node) => {
    const { child, ended } = program(
      node,
      `process.kill = () => true; client.closeOnSigterm(); setInterval(() => {}, 1e6); console.log('up');`,
    );
    await once(child.stdout, 'data');
    child.kill('SIGTERM');
    assert.deepEqual(await ended, [143, null]);
  }));

test('after the close, a function of the program can run instead', () =>
  withNode(async (node) => {
    const { child, ended } = program(
      node,
      `client.closeOnSigterm(() => process.exit(3)); setInterval(() => {}, 1e6); console.log('up');`,
    );
    await once(child.stdout, 'data');
    child.kill('SIGTERM');
    assert.deepEqual(await ended, [3, null]);
  }));

/** A shutdown of the program that takes some time. Its exit code is 3 if the client was closed before it began. */
const SHUTDOWN = `
  const running = setInterval(() => {}, 1e6);
  const shutDown = () => {
    const code = me.state === 'cancelled' ? 3 : 4;
    setTimeout(() => { process.exitCode = code; clearInterval(running); }, 1);
  };`;

test('the listeners of the program get the signal after the close, whichever was set up first', async () => {
  const [ours, removed] = ['client.closeOnSigterm();', "process.on('SIGTERM', process.abort);"];
  const setUps = [
    `process.once('SIGTERM', shutDown); ${ours}`,
    `${ours} process.on('SIGTERM', shutDown);`,
    `${removed} ${ours} process.prependOnceListener('SIGTERM', shutDown); process.off('SIGTERM', process.abort);`,
  ];
  const run = (setUp) =>
    withNode(async (node) => {
      const { child, ended } = program(node, `${REGISTER} ${SHUTDOWN} ${setUp} console.log('up');`);
      await once(child.stdout, 'data');
      child.kill('SIGTERM');
      assert.deepEqual(await ended, [3, null], setUp);
    });
  await Promise.all(setUps.map(run));
});

test('a second signal does not wait for the drain', async () => {
  const run = (listener, expected) =>
    withNode(async (node) => {
      const text = `
        const slow = new Client({ nodes: client.settings.nodes, drainMs: 1e9 });
        const me = await slow.register({ service: 's', instance: 'i' });
        me.on('state', () => process.kill(process.pid, 'SIGTERM'));
        slow.closeOnSigterm(); ${listener} setInterval(() => {}, 1e6);
        process.kill(process.pid, 'SIGTERM');`;
      assert.deepEqual(await program(node, text).ended, expected);
    });
  await Promise.all([run('', [null, 'SIGTERM']), run("process.on('SIGTERM', () => process.exit(3));", [3, null])]);
});

test('the shutdown of the program finds services, and the program then ends by itself', () =>
  withNode(async (node) => {
    const { child, ended } = program(
      node,
      `await client.register({ service: 'own', instance: 'i' });
      const running = setInterval(() => {}, 1e6);
      process.on('SIGTERM', async () => {
        clearInterval(running);
        process.exitCode = (await client.service('s').find()).source === 'registry' ? 3 : 4;
      });
      client.closeOnSigterm(); console.log('up');`,
    );
    await once(child.stdout, 'data');
    child.kill('SIGTERM');
    assert.deepEqual(await ended, [3, null]);
  }));
