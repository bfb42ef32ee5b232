/**
 * Goal: a request by the name of a service has the same result as one to the address of its instance.
 * Method: each trial runs both ways.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { agent, certificate, clientOf, listening, refusing } from './instances.js';

const LARGE = Buffer.alloc(1 << 20, 'x');
const stream = (text) => ({ method: 'POST', duplex: 'half', body: new Blob([text]).stream() });
const secrets = { headers: { authorization: 'Bearer made-up', cookie: 'a=1' } };

/** Responds as the path says, and otherwise with what it has received. */
async function serve(request, response) {
  const { method, url, headers } = request;
  const body = (await request.toArray().catch(() => [])).join('');
  delete headers['sec-fetch-mode']; // Node sends it only to loopback addresses and with TLS
  const [, kind, value] = url.split('/');
  if (kind === 'status') response.writeHead(Number(value)).end();
  else if (kind === 'path') response.writeHead(Number(value), { location: '/' }).end('moved');
  else if (kind === 'unfinished') response.writeHead(308, { location: '/', 'content-length': 5 }).flushHeaders();
  else if (kind === 'host') response.writeHead(Number(value), { location: `http://${headers.host}/?q=1` }).end();
  else if (kind === 'to') response.writeHead(302, { location: decodeURIComponent(value) }).end();
  else if (kind === 'gzip') response.writeHead(200, { 'content-encoding': 'gzip' }).end(value ?? gzipSync(LARGE));
  else if (kind === 'large') response.end(LARGE);
  else if (kind === 'reason') request.socket.end('HTTP/1.1 200 成功\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
  else response.writeHead(200, { 'set-cookie': ['a=1', 'b=2'] }).end(JSON.stringify([method, url, headers, body]));
}

const integrity = `sha256-${createHash('sha256').update(LARGE).digest('base64')}`;
const TRIALS = {
  headers: (send, at) => send(`${at}/?a=%20#b`, { headers: { 'X-One': 'é', ...secrets.headers } }),
  head: (send, at) => send(`${at}/large`, { method: 'HEAD' }),
  form: (send, at) => send(at, { method: 'POST', body: new URLSearchParams({ a: 'b' }) }),
  stream: (send, at) => send(at, stream('data')),
  request: (send, at) => send(new Request(at, { method: 'PUT', body: 'x', ...secrets })),
  'request with a stream': (send, at) => send(new Request(at, stream('data'))),
  'request as options': (send, at) => send(at, new Request('http://unused.test', { method: 'DELETE', ...secrets })),
  'wrong header': (send, at) => send(at, { headers: { 'transfer-encoding': 'gzip' } }),
  'manual redirect': (send, at) => send(`${at}/host/307`, { redirect: 'manual' }),
  'forbidden redirect': (send, at) => send(`${at}/path/302`, { redirect: 'error' }),
  'redirect whose body is still to come': (send, at) => send(`${at}/unfinished`),
  'wrong redirect': (send, at) => send(`${at}/to/${encodeURIComponent('http://[')}`),
  'integrity after a redirect': (send, at) => send(`${at}/to/%2Flarge`, { integrity }),
  'wrong integrity': (send, at) => send(at, { integrity }),
  async 'own buffer'(send, at) {
    const reader = (await send(`${at}/large`)).body.getReader({ mode: 'byob' });
    const { value } = await reader.read(new Uint8Array(1));
    await reader.cancel();
    return new Response(value);
  },
};
for (const path of ['status/204', 'status/404', 'status/500', 'status/999', 'reason', 'large', 'gzip', 'gzip/broken']) {
  TRIALS[path] = (send, at) => send(`${at}/${path}`);
}
for (const path of [301, 302, 303, 307, 308].flatMap((status) => [`path/${status}`, `host/${status}`])) {
  TRIALS[path] = (send, at) => send(`${at}/${path}`, { method: 'POST', body: 'data', ...secrets });
  TRIALS[`${path} with a stream`] = (send, at) => send(`${at}/${path}`, stream('data'));
}

async function resultOf(trial, send, at) {
  try {
    const response = await trial(send, at);
    const { status, statusText, ok, type, redirected, url } = response;
    const headers = [...response.headers].filter(([name]) => name !== 'date');
    return { status, statusText, ok, type, redirected, url: url.replace(at, ''), headers, body: await response.text() };
  } catch (error) {
    return [error.name, error.message, error.cause?.message];
  }
}

test('requests by name and by address have the same results', async (context) => {
  const port = await listening(context, http.createServer(serve));
  const { ask } = clientOf([{ port }]);
  for (const [name, trial] of Object.entries(TRIALS)) {
    const expected = await resultOf(trial, fetch, `http://127.0.0.1:${port}`);
    assert.deepEqual(await resultOf(trial, ask, 'http://orders'), expected, name);
  }
  assert.match((await resultOf(TRIALS['host/307'], ask, 'http://orders')).body, /Bearer made-up.*"data"/);
});

test('a redirect to the own address goes to the same instance', async (context) => {
  const seen = [];
  const server = () => http.createServer((request, response) => {
    seen.push(request.socket.localPort);
    serve(request, response);
  });
  const ports = [await listening(context, server()), await listening(context, server())];
  const { client } = clientOf(ports.map((port) => ({ port })));
  await (await client.fetch('http://orders/host/307', {}, { policy: 'round_robin' })).text();
  assert.deepEqual(seen, [seen[0], seen[0]]);
});

test('a host that is not a service cannot redirect to one', async (context) => {
  const [port, other] = await Promise.all([1, 2].map(() => listening(context, http.createServer(serve))));
  const lookup = (name, _, done) => done(Object.assign(new Error(`no address for ${name}`), { code: 'ENOTFOUND' }));
  const back = `http://127.0.0.1:${other}/to/${encodeURIComponent('http://orders/')}`;
  const dispatcher = await agent({ connect: { lookup } });
  const result = clientOf([{ port }]).ask(`http://orders/to/${encodeURIComponent(back)}`, { dispatcher });
  await assert.rejects(result, (error) => error.cause.message === 'no address for orders');
});

test('instances get no password of a proxy', async (context) => {
  const { ask } = clientOf([{ port: await listening(context, http.createServer(serve)) }]);
  const response = await ask('http://orders/path/302', { headers: { 'Proxy-Authorization': 'Basic made-up' } });
  assert.doesNotMatch(await response.text(), /made-up/);
});

test('the proxy of the environment is not used', async (context) => {
  const port = await listening(context, http.createServer((_, response) => response.end('direct')));
  const program = `
    import { clientOf } from ${JSON.stringify(new URL('instances.js', import.meta.url))};
    console.log(await (await clientOf([{ port: ${port} }]).ask('http://orders/')).text());`;
  const env = { NODE_USE_ENV_PROXY: '1', HTTP_PROXY: `http://127.0.0.1:${await refusing(context)}` };
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], { env });
  assert.equal(stdout, 'direct\n');
});

/** An instance with TLS. `asked` gets the name and the port of the connection of each request. */
async function secureInstance(context, names) {
  const own = certificate(context, names);
  const asked = [];
  const server = https.createServer(own, ({ socket }, response) => {
    asked.push([socket.servername, socket.remotePort]);
    response.end('ok');
  });
  const fields = { secure_port: await listening(context, server), host_name: 'one.test' };
  return { fields, asked, dispatcher: await agent({ connections: 1, connect: { ca: own.cert } }) };
}

test('a certificate may be for the host name, the service or the address', async (context) => {
  for (const valid of ['DNS:one.test', 'DNS:orders', 'IP:127.0.0.1']) {
    const { fields, asked, dispatcher } = await secureInstance(context, valid);
    const { ask } = clientOf([fields]);
    for (let time = 0; time < 3; time += 1) await (await ask('https://orders/', { dispatcher })).text();
    assert.deepEqual(asked, Array(3).fill(['one.test', asked[0][1]]), 'all requests use one connection');
  }
  const { fields, asked, dispatcher } = await secureInstance(context, 'IP:127.0.0.1');
  await clientOf([{ ...fields, host_name: '127.0.0.1' }]).ask('https://orders/', { dispatcher });
  assert.equal(asked[0][0], 'orders', 'an address is not sent as SNI');
});

test('a connection is not used for a name that its certificate lacks, nor without trust', async (context) => {
  const { fields, asked, dispatcher } = await secureInstance(context, 'DNS:orders');
  const { ask } = clientOf([fields]);
  await (await ask('https://orders/', { dispatcher })).text();
  const failsWith = (code) => (error) => error.cause.code === code;
  for (let time = 0; time < 2; time += 1) {
    await assert.rejects(ask('https://billing/', { dispatcher }), failsWith('ERR_TLS_CERT_ALTNAME_INVALID'));
  }
  await assert.rejects(ask('https://orders/'), failsWith('DEPTH_ZERO_SELF_SIGNED_CERT'));
  assert.equal(asked.length, 1);
});

test('after a failed or endless handshake, a streamed POST goes to another instance', async (context) => {
  const wrong = await secureInstance(context, 'DNS:other');
  const { fields, dispatcher } = await secureInstance(context, 'DNS:orders');
  const silent = net.createServer(() => clock.advance(1000));
  const { ask, clock } = clientOf([wrong.fields, { secure_port: await listening(context, silent) }, fields]);
  assert.equal(await (await ask('https://orders/', { ...stream('data'), dispatcher })).text(), 'ok');
});

test('the wait for a free connection is not limited like connecting', async (context) => {
  const server = http.createServer(async ({ url }, response) => {
    if (url === '/slow') await clock.advance(3000);
    response.end('ok');
  });
  const { ask, clock } = clientOf([{ port: await listening(context, server) }]);
  const dispatcher = await agent({ connections: 1 });
  const texts = ['slow', 'next'].map(async (path) => (await ask(`http://orders/${path}`, { dispatcher })).text());
  assert.deepEqual(await Promise.all(texts), ['ok', 'ok']);
});

test('a request that never left needs no budget, and is tried at ten instances', async (context) => {
  const dead = { port: await refusing(context) };
  const good = { port: await listening(context, http.createServer(serve)) };
  const { ask } = clientOf([...Array(9).fill(dead), good]);
  const upload = async () => (await (await ask('http://orders/', stream('data'))).json())[3];
  const bodies = Array.from({ length: 20 }, upload);
  assert.deepEqual(await Promise.all(bodies), Array(20).fill('data'));
  const result = clientOf([...Array(10).fill(dead), good]).ask('http://orders/');
  await assert.rejects(result, (error) => error.cause.code === 'ECONNREFUSED');
});

test('an attempt that takes too long is repeated if the method allows it', async (context) => {
  const hangs = await listening(context, http.createServer(() => clock.advance(200)));
  const good = await listening(context, http.createServer(serve));
  const { ask, clock } = clientOf([{ port: hangs }, { port: good }], { attemptTimeoutMs: 200 });
  assert.equal((await (await ask('http://orders/', { method: 'PUT', body: 'data' })).json())[3], 'data');
  await assert.rejects(ask('http://orders/', { method: 'POST' }), (error) => /within 200 ms/.test(error.cause.message));
});

test('a service without endpoints is an error of the client', async () => {
  await assert.rejects(clientOf([]).ask('http://orders/'), { code: 'ERR_MUSTER_NO_ENDPOINT' });
});

test('a name with a namespace needs an alias', async (context) => {
  const port = await listening(context, http.createServer(serve));
  const { client, ask } = clientOf([{ port }], { aliases: { dev: 'dev@@shop@@orders' } });
  await assert.rejects(ask('http://dev@@shop@@orders/'));
  assert.equal((await ask('http://dev/status/204')).status, 204);
  await client.service('dev@@shop@@orders').find();
  assert.equal(client.stats().polls, 1, 'the request has used this service');
  assert.throws(() => clientOf([], { aliases: { 'a.b': 'orders' } }), /aliases/);
});
