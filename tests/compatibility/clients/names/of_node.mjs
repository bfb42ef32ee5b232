/** Prints the public names that exist at run time in the package whose index.js is the argument, one a line. */
import { pathToFileURL } from 'node:url';

const muster = await import(pathToFileURL(process.argv[2]));
const client = new muster.Client({}, { transport: { request: () => Promise.reject(new muster.TransportError('')) } });
const classes = Object.entries(muster).filter(([, value]) => value.prototype);
const objects = [
  ...classes.map(([name, { prototype }]) => [name, prototype]),
  ['Client', client],
  ['Clock', client.clock],
  ['Endpoint', new muster.Endpoint({ id: 'a', status: 'UP' })],
  ['Listing', new muster.Listing({})],
  ['NodesShown', await client.nodes()],
  ['RefusedError', new muster.RefusedError(400, '', '')],
  ['Service', client.service('orders')],
  ['Settings', client.settings],
  ['Stats', client.stats()],
];
const members = objects.flatMap(([owner, one]) => Object.getOwnPropertyNames(one).map((name) => `${owner}.${name}`));
console.log([...Object.keys(muster), ...members].join('\n'));
await client.close();
