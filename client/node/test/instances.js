/** Instances on loopback, a client that lists them, and certificates. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '../index.js';
import { FakeClock, FakeCluster, instance, listOf } from './support.js';

/** Starts the server, and stops it after the test. Resolves to its port. */
export async function listening(context, server) {
  const sockets = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return server.address().port;
}

/** A port that refuses connections. The own end of a connection holds it, so that no server gets it. */
export async function refusing(context) {
  const port = await listening(context, net.createServer());
  const socket = net.connect({ host: '127.0.0.1', port, localAddress: '127.0.0.1' }).on('error', () => {});
  await once(socket, 'connect');
  return socket.localPort;
}

/**
 * A client whose services have an instance for each entry of `fields`. Its clock stands still, and `ask` tries the
 * instances in their order.
 */
export function clientOf(fields, settings = {}) {
  const instances = fields.map((more, at) => instance(`i${10 + at}`, { address: '127.0.0.1', ...more }));
  const transport = new FakeCluster(({ path }) => (path.startsWith('/v1/services/') ? listOf(...instances) : null));
  const clock = new FakeClock();
  const client = new Client({ ejectAfter: 1000, ...settings }, { transport, clock, random: () => 0 });
  return { client, clock, ask: (url, init) => client.fetch(url, init, { policy: 'random' }) };
}

/** A new folder, which is removed after the test. */
export function folderFor(context) {
  const folder = mkdtempSync(join(tmpdir(), 'muster-'));
  context.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** A self-signed certificate for names such as `DNS:orders`, and its key. */
export function certificate(context, names) {
  const cwd = folderFor(context);
  const command = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /O=test';
  execFileSync('openssl', [...command.split(' '), '-addext', `subjectAltName=${names}`], { cwd, stdio: 'pipe' });
  return { cert: readFileSync(join(cwd, 'cert'), 'utf8'), key: readFileSync(join(cwd, 'key'), 'utf8') };
}

/** A dispatcher of the class that `fetch` uses by default. */
export async function agent(options) {
  await fetch('data:,x'); // creates the global dispatcher
  return new globalThis[Symbol.for('undici.globalDispatcher.2')].constructor(options);
}
