/** The address that an instance registers with. */
import dgram from 'node:dgram';
import { once } from 'node:events';
import net from 'node:net';
import { addressesOf } from './lookup.js';

/**
 * Resolves to the address to register, and its source: `given`, `MUSTER_ADDRESS`, `POD_IP` or `route`. If none is
 * found, the address is null and the source `caller`: the node then records the address from which the request comes.
 * @param {string|undefined|null} given
 * @param {string} node
 * @param {number} timeoutMs the time limit for resolving the name of the node
 * @returns {Promise<{address: string|null, why: string}>}
 */
export async function choose(given, node, timeoutMs) {
  if (given) return { address: given, why: 'given' };
  for (const name of ['MUSTER_ADDRESS', 'POD_IP']) {
    if (process.env[name]) return { address: process.env[name], why: name };
  }
  const address = await route(node, timeoutMs).catch(() => null);
  const isKnown = address && address !== '0.0.0.0' && address !== '::'; // Deno does not tell
  return isKnown ? { address, why: 'route' } : { address: null, why: 'caller' };
}

/** The local address from which this host sends to the node. Connects a UDP socket, which sends no packet. */
async function route(node, timeoutMs) {
  const url = new URL(node);
  const [{ address, family }] = await addressesOf(url.hostname.replace(/^\[|\]$/g, ''), timeoutMs);
  const port = Number(url.port) || (url.protocol === 'https:' ? 443 : 80);
  const socket = dgram.createSocket(family === 6 ? 'udp6' : 'udp4');
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.connect(port, address, (error) => (error ? reject(error) : resolve(socket.address().address.split('%')[0])));
  }).finally(() => socket.close());
}

/**
 * Resolves to where one of the instance's ports accepts a connection, or to null. An address of another host may
 * forward to this one, as that of a container's host does, so loopback counts then.
 */
export async function openPort(address, ports, timeoutMs) {
  const hosts = address && (await isLocal(address)) ? [address] : ['127.0.0.1', '::1', address].filter(Boolean);
  for (const place of hosts.flatMap((host) => ports.map((port) => ({ host, port })))) {
    if (!(await connectError(place, timeoutMs))) return place;
  }
  return null;
}

/** Connects and closes again. Resolves to the error, or to null. */
export function connectError(place, timeoutMs) {
  const socket = net.connect(place);
  const connected = once(socket, 'connect', { signal: AbortSignal.timeout(Math.ceil(timeoutMs)) });
  return connected.then(() => null, (error) => error).finally(() => socket.destroy());
}

function isLocal(host) {
  const server = net.createServer().listen({ host, port: 0, exclusive: true });
  return once(server, 'listening').then(() => true, () => false).finally(() => server.close());
}
