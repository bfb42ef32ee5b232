/**
 * Goal: requests by the name of a service reach an instance that works, and each call ends with the right outcome.
 * Method: instances are servers on loopback. `a` gets the first attempt, `b` the second. The points of an instance show
 * the outcome: 100 before the first call, then 101 after a success, 95 after a timeout, 90 after a network error.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { test } from 'node:test';
import { Call, Client } from '../index.js';
import { Balancer } from '../lib/balance.js';
import { Controller } from '../lib/by_name/handlers.js';
import { fetchByName, RetryBudget } from '../lib/fetch.js';
import { settle } from '../lib/settings.js';
import { agent } from './instances.js';
import { collected, FakeClock, FakeCluster, instance, listingOf, listOf, settled } from './support.js';

const ok = (_, response) => response.end('ok');
const unavailable = (_, response) => response.writeHead(503).end('busy');
const silent = () => {};
const cut = (request) => request.socket.destroy();
const partsOf = (finder) => ({ finder, settings: settle(), clock: new FakeClock() });

async function listening(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.address().port;
}

/** A port that refuses connections. The own end of a connection holds it, so that no server gets it. */
async function refusing() {
  const port = await listening(net.createServer((socket) => socket.unref()).unref());
  const socket = net.connect({ host: '127.0.0.1', port, localAddress: '127.0.0.1' });
  await new Promise((resolve) => socket.once('connect', resolve));
  return socket.unref().localPort;
}

/**
 * Starts an instance for each handler; null: it refuses connections. `run` gets `ask`, which sends a request to the
 * service, `points`, which returns those of all instances, and the balancer.
 */
async function withInstances(handlers, run) {
  const servers = [];
  const instances = [];
  for (const [id, handler] of Object.entries(handlers)) {
    const server = typeof handler === 'function' && http.createServer(handler);
    if (server) servers.push(server);
    const port = server ? await listening(server) : (handler ?? (await refusing()));
    instances.push(instance(id, { address: '127.0.0.1', port, metadata: { name: id } }));
  }
  const balancer = new Balancer(settle({ ejectAfter: 1000 }), new FakeClock(), () => 0);
  balancer.update(listingOf(instances));
  const retries = new RetryBudget();
  const finder = { find: async (service) => (assert.equal(service, 'orders'), { balancer, retries }) };
  const ask = (init) => fetchByName(partsOf(finder), 'http://orders/path?x=1', init, { policy: 'random' });
  const points = () => instances.map(({ id }) => balancer.target(id).points);
  try {
    await run({ ask, points, balancer, finder, instances });
  } finally {
    for (const server of servers) {
      server.closeAllConnections();
      server.close();
    }
  }
}

test('a request and its response arrive complete', async () => {
  const echo = ({ method, url, headers, socket }, response) => {
    response.setHeader('Set-Cookie', ['a=1', 'b=2']);
    response.writeHead(201, 'Made').end(`${method} ${url} ${headers.a} ${headers.host === `127.0.0.1:${socket.localPort}`}`);
  };
  await withInstances({ a: echo }, async ({ ask, points, finder }) => {
    const response = await ask({ method: 'PUT', headers: { a: 'b' }, body: 'x' });
    assert.deepEqual([response.url, response.clone().clone().url], ['http://orders/path?x=1', 'http://orders/path?x=1']);
    assert.deepEqual([response.status, response.statusText, response.headers.get('set-cookie')], [201, 'Made', 'a=1, b=2']);
    assert.equal(await response.text(), 'PUT /path?x=1 b true');
    const request = new Request('http://ORDERS/y', { method: 'POST', headers: { a: 'c' }, body: 'x' });
    assert.equal(await (await fetchByName(partsOf(finder), request)).text(), 'POST /y c true');
    assert.equal(await (await fetchByName(partsOf(finder), new URL('http://orders/z'))).text(), 'GET /z undefined true');
    assert.deepEqual(points(), [103]);
  });
});

test('only instances with the metadata get requests', async () => {
  await withInstances({ a: ok, b: ok, c: ok }, async ({ finder, points }) => {
    const response = await fetchByName(partsOf(finder), 'http://orders/', {}, { metadata: { name: 'b' } });
    assert.equal(await response.text(), 'ok');
    assert.deepEqual(points(), [100, 101, 100]);
  });
});

test('requests to other hosts are left to fetch', async (context) => {
  const finder = { find: () => Promise.reject(new Error('a service')) };
  context.mock.method(globalThis, 'fetch', async () => 'left');
  for (const url of ['http://orders.test/', 'data:,x']) assert.equal(await fetchByName(partsOf(finder), url), 'left', url);
  context.mock.restoreAll();
  await assert.rejects(fetchByName(partsOf(finder), 'http://orders/'), (error) => error.cause.message === 'a service');
});

test('a redirect to a path or a service reaches any instance', async () => {
  const moved = ({ method, url, headers }, response) => {
    const [, status, location] = url.split('|').map(decodeURIComponent);
    if (location) response.writeHead(status, { location }).end('moved');
    else response.end(`${method} ${url} ${headers.authorization} ${headers['content-type']}`);
  };
  await withInstances({ a: moved, b: moved }, async ({ finder, points, instances }) => {
    const get = async (status, location, init) => {
      const url = `http://orders/|${status}|${encodeURIComponent(location)}`;
      const response = await fetchByName(partsOf(finder), url, { headers: { authorization: 'x' }, ...init }, { policy: 'random' });
      return [response.redirected, response.url, await response.text()];
    };
    const post = { method: 'POST', body: 'x' };
    assert.deepEqual(await get(302, '/new'), [true, 'http://orders/new', 'GET /new x undefined']);
    assert.deepEqual(await get(303, 'http://orders/new'), [true, 'http://orders/new', 'GET /new x undefined']);
    assert.equal((await get(301, '/new', post))[2], 'GET /new x undefined');
    assert.equal((await get(308, '/new', post))[2], 'POST /new x text/plain;charset=UTF-8');
    const other = `http://127.0.0.1:${instances[1].port}/new`;
    assert.deepEqual(await get(307, other), [true, other, 'GET /new undefined undefined'], 'another host gets no secrets');
    assert.deepEqual(points(), [109, 100]);
    assert.equal((await get(302, '/new', { redirect: 'manual' }))[2], 'moved');
    await assert.rejects(get(302, '/new', { redirect: 'error' }), /fetch failed/);
    await assert.rejects(get(302, 'data:,x'), /fetch failed/);
  });
});

test('an instance is not blamed for the host to which it redirects', async () => {
  const port = await refusing();
  await withInstances({ a: (_, response) => response.writeHead(302, { location: `http://127.0.0.1:${port}` }).end() }, async ({ ask, points }) => {
    await assert.rejects(ask(), /fetch failed/);
    assert.deepEqual(points(), [101]);
  });
});

test('redirects that never end are an error', async () => {
  await withInstances({ a: (_, response) => response.writeHead(302, { location: '/' }).end() }, async ({ ask, points }) => {
    await assert.rejects(ask(), (error) => /redirect count exceeded/.test(error.cause.message));
    assert.deepEqual(points(), [121]);
  });
});

test('without a connection, every request is sent to another instance', async () => {
  await withInstances({ a: null, b: ok }, async ({ ask, points }) => {
    assert.equal(await (await ask({ method: 'POST', body: 'x' })).text(), 'ok');
    assert.deepEqual(points(), [90, 101]);
  });
});

test('the body of a Request can be sent again', async () => {
  const moved = async (request, response) => {
    const body = (await request.toArray()).join('');
    if (request.url === '/new') response.end(`${request.headers['content-length']} ${body}`);
    else response.writeHead(307, { location: '/new' }).end();
  };
  await withInstances({ a: null, b: moved }, async ({ finder, points }) => {
    const response = await fetchByName(partsOf(finder), new Request('http://orders/old', { method: 'POST', body: 'text' }));
    assert.equal(await response.text(), '4 text');
    assert.deepEqual(points(), [90, 102]);
    const other = new Request('http://orders/new', { method: 'POST', body: 'text' });
    assert.equal(await (await fetchByName(partsOf(finder), other, { body: 'other' })).text(), '5 other');
  });
});

test('after other failures, only requests that may be repeated are sent again', async () => {
  for (const [handler, cost] of [[unavailable, 5], [cut, 10]]) {
    await withInstances({ a: handler, b: ok }, async ({ ask, points }) => {
      assert.equal(await (await ask()).text(), 'ok');
      assert.equal(await (await ask({ method: 'delete' })).text(), 'ok');
      assert.deepEqual(points(), [100 - 2 * cost, 102]);
      const rest = [{ method: 'POST' }, { method: 'PUT', duplex: 'half', body: new Blob(['x']).stream() }];
      for (const init of rest) {
        if (handler === cut) await assert.rejects(ask(init), /fetch failed/);
        else assert.equal(await (await ask(init)).text(), 'busy');
      }
      assert.deepEqual(points(), [100 - 4 * cost, 102]);
    });
  }
});

test('the program gets the last response after three attempts', async () => {
  const last = (_, response) => response.writeHead(502).end('last');
  await withInstances({ a: unavailable, b: cut, c: last, d: ok }, async ({ ask, points }) => {
    const response = await ask();
    assert.deepEqual([response.status, await response.text()], [502, 'last']);
    assert.deepEqual(points(), [95, 90, 95, 100]);
  });
  await withInstances({ a: unavailable, b: null }, async ({ ask }) => {
    await assert.rejects(ask(), (error) => error.cause.code === 'ECONNREFUSED');
  });
});

test('a service that is down gets few retries', async () => {
  let count = 0;
  const counting = (request, response) => {
    count += 1;
    unavailable(request, response);
  };
  await withInstances({ a: counting, b: counting }, async ({ ask }) => {
    for (let time = 0; time < 100; time += 1) await (await ask()).text();
    assert.equal(count, 100 + 10 + 100 / 5);
  });
});

test('a call ends when the last byte has arrived', async () => {
  let response;
  const open = (_, given) => {
    response = given;
    response.write('x');
  };
  await withInstances({ a: open }, async ({ ask, points, balancer }) => {
    const got = await ask();
    assert.equal(balancer.target('a').history.inFlight, 1);
    response.end('y');
    assert.equal(await got.text(), 'xy');
    assert.deepEqual([balancer.target('a').history.inFlight, points()], [0, [101]]);
    await (await ask()).body.cancel();
    await settled();
    assert.deepEqual([balancer.target('a').history.inFlight, points()], [0, [102]]);
    const broken = await ask();
    response.destroy();
    await assert.rejects(broken.text(), /terminated/);
    assert.deepEqual([balancer.target('a').history.inFlight, points()], [0, [92]]);
  });
});

test('the head of a response ends the measurement, so a cancelled stream does not count', async () => {
  await withInstances({ a: (_, response) => response.write('x') }, async ({ ask, points, balancer }) => {
    const controller = new AbortController();
    const got = await ask({ signal: controller.signal });
    const { history } = balancer.target('a');
    assert.deepEqual([history.inFlight, history.waiting, history.length.count], [1, 0, 1]);
    controller.abort();
    await assert.rejects(got.text(), { name: 'AbortError' });
    assert.deepEqual([history.inFlight, history.failures.count, points()], [0, 0, [100]]);
  });
});

test('a call also ends if the program does not read the response', async () => {
  const large = Buffer.alloc(1 << 24);
  const sockets = new Set();
  const handler = ({ url, socket }, response) => {
    sockets.add(socket);
    response.end(url === '/path?x=1' ? large : 'small');
  };
  await withInstances({ a: handler }, async ({ ask, balancer, finder }) => {
    await fetchByName(partsOf(finder), 'http://orders/small');
    await collected(() => balancer.target('a').history.inFlight === 0);
    await ask();
    await collected(() => balancer.target('a').history.inFlight === 0 && [...sockets].every((socket) => socket.destroyed));
  });
});

test('the signal of the program ends a call, and the request is not sent again', async () => {
  await withInstances({ a: silent, b: ok }, async ({ ask, points }) => {
    await assert.rejects(ask({ signal: AbortSignal.timeout(50) }), { name: 'TimeoutError' });
    assert.deepEqual(points(), [95, 100]);
  });
  const controller = new AbortController();
  await withInstances({ a: () => controller.abort(), b: ok }, async ({ ask, points }) => {
    await assert.rejects(ask({ signal: controller.signal }), { name: 'AbortError' });
    assert.deepEqual(points(), [100, 100]);
  });
  const pending = { find: () => new Promise(() => {}) };
  await assert.rejects(fetchByName(partsOf(pending), 'http://orders/', { signal: controller.signal }), { name: 'AbortError' });
});

/** A signal, and a function that ends it as `AbortSignal.timeout` does. */
function deadline() {
  const controller = new AbortController();
  return { signal: controller.signal, expire: () => controller.abort(new DOMException('late', 'TimeoutError')) };
}

test('a deadline counts against an instance only while the program waits for its response', async () => {
  for (const [isRead, expected] of [[false, 100], [true, 95]]) {
    const { signal, expire } = deadline();
    let left = 8; // pieces of the response; then the instance hangs
    const dispatch = (_, handler) => {
      const controller = new Controller(() => {});
      const send = () => {
        while (left > 0 && !controller.paused) {
          left -= 1;
          handler.onResponseData(controller, Buffer.alloc(1 << 17));
        }
      };
      handler.onRequestStart(controller, {});
      controller.beginResponse([], () => queueMicrotask(send));
      handler.onResponseStart(controller, 200, {}, 'OK');
      send();
    };
    await withInstances({ a: silent }, async ({ ask, points, balancer }) => {
      const response = await ask({ signal, dispatcher: { dispatch } });
      if (isRead) response.arrayBuffer().catch(() => {});
      await settled();
      assert.equal(left === 0, isRead);
      expire();
      assert.deepEqual([response.status, balancer.target('a').history.inFlight, points()], [200, 0, [expected]]);
    });
  }
});

test('a time limit counts against an instance only if it is not waiting for the upload', async () => {
  async function* upload(stalls) {
    yield Buffer.from('x');
    if (stalls) await new Promise(() => {});
  }
  for (const [stalls, expected] of [[true, 100], [false, 95]]) {
    for (const isOfAttempt of [false, true]) {
      const { signal, expire } = deadline();
      const clock = new FakeClock();
      const late = () => (isOfAttempt ? clock.advance(200) : expire());
      const a = (request) => request.on(stalls ? 'data' : 'end', late).resume();
      await withInstances({ a }, async ({ finder, points }) => {
        const parts = { finder, clock, settings: settle({ attemptTimeoutMs: 200 }) };
        await assert.rejects(fetchByName(parts, 'http://orders/', { method: 'POST', duplex: 'half', body: upload(stalls), signal }));
        assert.deepEqual(points(), [expected]);
      });
    }
  }
});

test('the time limits of fetch are timeouts', async () => {
  const [forHeaders, forBody] = [await agent({ headersTimeout: 10 }), await agent({ bodyTimeout: 10 })];
  const half = (_, response) => response.write('x');
  await Promise.all([
    withInstances({ a: silent }, async ({ ask, points }) => {
      await assert.rejects(ask({ dispatcher: forHeaders }), /fetch failed/);
      assert.deepEqual(points(), [95]);
    }),
    withInstances({ a: half }, async ({ ask, points }) => {
      await assert.rejects((await ask({ dispatcher: forBody })).text(), /terminated/);
      assert.deepEqual(points(), [95]);
    }),
  ]);
});

test('a wrong argument says nothing about the instance', async () => {
  await withInstances({ a: ok, b: ok }, async ({ ask, points }) => {
    await assert.rejects(ask({ method: 'GET', body: 'x' }), TypeError);
    assert.deepEqual(points(), [100, 100]);
  });
});

test('each way in which a request can end has its outcome', async (context) => {
  const status = (code, headers) => (_, response) => response.writeHead(code, headers).end('text');
  const upload = (body, headers) => ({ method: 'POST', duplex: 'half', body, headers });
  async function* unreadable() {
    yield Buffer.from('x');
    yield* createReadStream(new URL('no-such-file', import.meta.url));
  }
  const withoutFiles = { dispatch: () => assert.fail(Object.assign(new Error('too many open files'), { code: 'EMFILE' })) };
  const throwing = (await agent()).compose((dispatch) => (request, handler) => {
    const onResponseStart = (control, statusCode, ...rest) => {
      if (statusCode < 400) handler.onResponseStart(control, statusCode, ...rest);
      else control.abort(Object.assign(new Error('an interceptor refuses this status'), { statusCode }));
    };
    return dispatch(request, { ...handler, onResponseStart });
  });
  const controller = new AbortController();
  const cases = [
    [status(404), {}, ['rejected']],
    [status(200, { 'content-encoding': 'gzip' }), {}, ['success']],
    [status(500), {}, ['server_error']],
    [status(503), {}, ['timeout', 'success']],
    [status(404), { dispatcher: throwing }, ['rejected']],
    [status(500), { dispatcher: throwing }, ['server_error']],
    [status(503), { dispatcher: throwing }, ['timeout', 'success']],
    [cut, {}, ['network_error', 'success']],
    [null, {}, ['not_sent', 'success']],
    [() => controller.abort(), { signal: controller.signal }, ['cancelled']],
    [silent, upload(unreadable()), ['caller_error']],
    [silent, upload(new Blob(['x']).stream(), { 'content-length': '2' }), ['caller_error']],
    [silent, { headers: { 'transfer-encoding': 'gzip' } }, ['caller_error']],
    [silent, { dispatcher: withoutFiles }, ['caller_error']],
  ];
  const { mock } = context.mock.method(Call.prototype, 'end');
  for (const [at, [handler, init, expected]] of cases.entries()) {
    const before = mock.callCount();
    await withInstances({ a: handler, b: ok }, ({ ask }) => ask(init).then((response) => response.text()).catch(() => {}));
    const firstEnds = mock.calls.slice(before).filter((one, index, all) => all[index - 1]?.this !== one.this);
    assert.deepEqual(firstEnds.map((one) => one.arguments[0]), expected, `case ${at}`);
  }
});

test('a client sends requests by name, and its fetch can be passed on', async () => {
  await withInstances({ a: (_, response) => response.end('a'), b: (_, response) => response.end('b') }, async ({ instances }) => {
    const cluster = new FakeCluster((call) => (call.path.startsWith('/v1/services/') ? listOf(...instances) : null));
    const client = new Client({}, { transport: cluster });
    const { fetch } = client;
    const how = { policy: 'consistent_hash', key: 'user-7' };
    const owner = await client.service('orders').pick(how);
    assert.equal(await (await fetch('http://orders/', {}, how)).text(), owner.id);
    await client.close();
  });
});
