// Checks every second whether each node of the registry responds, and shows the result on the page. The shop itself
// does not need this: its client finds a node that works.
import { readFile } from 'node:fs/promises';

const EVERY_MS = 1000;
const TIMEOUT_MS = 800;

/** The nodes by name, and the state of each: `ready`, `starting`, `alone` (it reaches too few other nodes) or `no answer`. */
export class Nodes {
  #transport;
  #tokenFile;
  #nodes;
  // Maps the address that clients use for a node to its name; the address in the settings may be another one.
  #names = new Map();

  /**
   * @param {import('../../../client/node/index.js').Transport} transport
   * @param {import('../../../client/node/index.js').Settings} settings
   * @param {string[]} names the names of the nodes; for a missing name, the host of the URL is used
   */
  constructor(transport, { nodes: urls, tokenFile }, names) {
    this.#transport = transport;
    this.#tokenFile = tokenFile;
    this.#nodes = urls.map((url, index) => ({ url, name: names[index] ?? new URL(url).hostname, state: 'starting' }));
    for (const node of this.#nodes) {
      this.#names.set(node.url, node.name);
      this.#watch(node);
    }
  }

  /** Returns the name of a node by the URL that the client uses. Returns null before its first response. */
  nameOf(url) {
    return this.#names.get(url) ?? null;
  }

  list() {
    return this.#nodes.map(({ name, state }) => ({ name, state }));
  }

  async #watch(node) {
    node.state = await this.#stateOf(node);
    setTimeout(() => this.#watch(node), EVERY_MS).unref();
  }

  async #stateOf({ url, name }) {
    try {
      const headers = this.#tokenFile ? { Authorization: `Bearer ${(await readFile(this.#tokenFile, 'utf8')).trim()}` } : {};
      const { status, body } = await this.#transport.request({
        method: 'GET', node: url, path: '/v1/peers', headers, body: null, connectMs: TIMEOUT_MS, totalMs: TIMEOUT_MS,
      });
      if (status !== 200) return 'no answer';
      const { address, state, isolated } = JSON.parse(body);
      this.#names.set(`${new URL(url).protocol}//${address}`, name);
      if (state !== 'READY') return 'starting';
      return isolated ? 'alone' : 'ready';
    } catch {
      return 'no answer';
    }
  }
}
