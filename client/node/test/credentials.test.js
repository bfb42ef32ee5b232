/**
 * Goal: the token goes to nodes only. Method: prints the settings, and calls an instance. The scenarios in
 * tests/functional/thin_clients test the other rules.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { Client } from '../index.js';
import { instance } from './support.js';

const token = 'muster_hidden';

test('printed settings lack the token', async () => {
  const client = new Client({ token });
  for (const text of [inspect(client), inspect(client.settings), JSON.stringify(client.settings)]) assert.ok(!text.includes(token));
  await client.close();
});

test('instances get no token', async () => {
  const received = {};
  const server = http.createServer((request, response) => {
    received[request.url] = request.headers.authorization ?? null;
    response.end(JSON.stringify({ instances: [instance('a', { address: '127.0.0.1', port: request.socket.localPort })] }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new Client({ nodes: [`http://127.0.0.1:${server.address().port}`], token, watch: false });
  try {
    await (await client.fetch('http://orders/path')).text();
    assert.deepEqual([received['/v1/services/orders'], received['/path']], [`Bearer ${token}`, null]);
  } finally {
    await client.close();
    server.closeAllConnections();
    server.close();
  }
});
