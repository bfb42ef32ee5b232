#!/usr/bin/env node
// Shop is a service of the demo with a page for people. For every page it calls one instance of `prices` and one of `orders`. It counts
// the pages that failed and the calls that it had to repeat at another instance.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { hostname } from 'node:os';
import { Client, HttpTransport } from '../../../client/node/index.js';
import { Callee, History } from './calls.mjs';
import { Nodes } from './nodes.mjs';
import { page } from './page.mjs';

const ID = process.env.INSTANCE || `shop-${hostname()}`;
const [, HOST, PORT] = /^(.*):(\d+)$/.exec(process.env.LISTEN || '127.0.0.1:8080');
const CLOSE_MS = 5000; // how long the shop waits for open requests after the drain
const stats = { pages: 0, failed: 0 };
const history = new History();

/** The default transport of the client, which also records which node sent the list of each service. */
class Remembering extends HttpTransport {
  sentBy = {};

  async request(call) {
    const response = await super.request(call);
    const service = /^\/v1\/services\/([^/?]+)$/.exec(call.path)?.[1];
    if (service && (response.status === 200 || response.status === 304)) this.sentBy[service] = call.node;
    return response;
  }

  /** Opens a stream, which sends the lists of all services in the request. */
  async open(call) {
    const opened = await super.open(call);
    const services = new URL(call.path, call.node).searchParams.getAll('service');
    if (opened.pieces.statusCode === 200) for (const service of services) this.sentBy[service] = call.node;
    return opened;
  }
}

const { MUSTER_CA_FILE } = process.env; // the client applies it only to a transport that it creates itself
const transport = new Remembering(MUSTER_CA_FILE ? { ca: readFileSync(MUSTER_CA_FILE) } : {});
const client = new Client({ pollMs: 1000, drainMs: 3000 }, { transport });
client.on('warning', (warning) => console.error(`shop: ${warning.message}`));
const nodes = new Nodes(transport, client.settings, process.env.NODE_NAMES?.split(',') ?? []);
const callees = {
  prices: new Callee(client.service('prices'), '/price?item=tea', 'cents'),
  orders: new Callee(client.service('orders'), '/orders?item=tea', 'count'),
};

/** All that the page shows. */
async function known() {
  const services = {};
  for (const [name, callee] of Object.entries(callees)) {
    const found = await callee.known();
    services[name] = { ...found, node: found.source === 'registry' ? nodes.nameOf(transport.sentBy[name]) : null };
  }
  const retried = Object.values(callees).reduce((sum, callee) => sum + callee.repeated, 0);
  return { id: ID, ...stats, retried, nodes: nodes.list(), services, history: history.bars() };
}

async function front() {
  ++stats.pages;
  try {
    const [price, order] = await Promise.all([callees.prices.call(), callees.orders.call()]);
    const repeated = price.repeated + order.repeated;
    history.add(repeated ? 'repeated' : 'ok');
    return { status: 200, repeated, text: page(await known(), { price, order }) };
  } catch (error) {
    ++stats.failed;
    history.add('failed');
    console.error(`shop: a page failed: ${error.message}`);
    return { status: 502, text: page(await known(), { error: error.message }) };
  }
}

async function metrics() {
  const { pages, failed, retried } = await known();
  return { text: Object.entries({ pages, failed, retried }).map(([name, count]) => `shop_${name}_total ${count}\n`).join('') };
}

function file(name, kind) {
  const text = readFileSync(new URL(name, import.meta.url), 'utf8');
  return async () => ({ kind, text });
}

const routes = {
  '/': front,
  '/stats': async () => ({ kind: 'application/json', text: JSON.stringify(await known(), null, 1) }),
  '/healthz': async () => (me?.acknowledged === 'UP' ? { text: 'UP\n' } : { status: 503, text: 'not registered\n' }),
  '/metrics': metrics,
  '/refresh.js': file('refresh.js', 'text/javascript'),
  '/style.css': file('style.css', 'text/css'),
};

const server = createServer(async (request, response) => {
  const route = routes[request.url.split('?')[0]] ?? (async () => ({ status: 404, text: 'There is no such page.\n' }));
  const { status = 200, text, kind = route === front ? 'text/html' : 'text/plain', repeated = 0 } = await route();
  response.writeHead(status, {
    'Content-Type': `${kind}; charset=utf-8`, 'Cache-Control': 'no-store', Repeated: repeated,
    'Content-Security-Policy': "default-src 'self'; img-src data:; base-uri 'none'; form-action 'none'",
    ...(leaving && { Connection: 'close' }), // an open connection would keep the process running
  });
  response.end(text);
});

let me = null;
let leaving = false;
process.once('SIGTERM', () => {
  leaving = true;
});
server.listen(Number(PORT), HOST, async () => {
  console.log(`shop: listening at ${HOST}:${server.address().port}`);
  if (process.env.RUNS_AS !== 'processes' && process.env.CONSOLE_URL) {
    console.log(`shop: the console of the registry is at ${process.env.CONSOLE_URL}`);
    console.log('shop: its token is printed by: docker compose exec node1 cat /run/muster/operator.token');
  }
  client.closeOnSigterm(() => {
    server.close(() => process.exit(0));
    server.closeIdleConnections();
    setTimeout(() => server.closeAllConnections(), CLOSE_MS);
  });
  for (const name of Object.keys(callees)) client.service(name).find(); // fills the cache files before the first request
  me = await client.register({ service: 'shop', instance: ID, port: server.address().port, intervalS: 2, durationS: 6 });
  me.up();
});
