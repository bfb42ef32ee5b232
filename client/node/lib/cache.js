/**
 * Reads and writes cache files, which survive a restart of the program: one for each service, and one for the nodes.
 * Clients of all languages use the same files.
 */
import { createHash, randomBytes } from 'node:crypto';
import { constants } from 'node:fs';
import { lstat, mkdir, open, readdir, rename, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { belongsToThisUser, credentialOf, defaultFolder } from './cache_place.js';
import { CacheError } from './errors.js';

const FORMAT = 1;
const FILE_BYTES_MAX = 64 * 1024 * 1024;
const SLUG_LENGTH = 60;
const NEW_LINE = 0x0a;
/**
 * The files that a client removes when it starts, each with the age in milliseconds from which it is removed. The first
 * pattern finds unfinished files of killed processes, and the second one lists of services.
 */
const REMOVED = [
  [/^\.(service-[a-z0-9._-]*-[0-9a-f]{16}|nodes)\.jsonl\.[0-9]+\.[0-9a-f]{8}$/, 3_600_000],
  [/^service-[a-z0-9._-]*-[0-9a-f]{16}\.jsonl$/, 30 * 86_400_000],
];
const WRITES_APART_MS = 1000;
const WRITES_APART_MAX_MS = 60_000;
const DEFAULT_LIST_AGE_MAX_MS = 86_400_000;

/** The file with all known nodes. */
export const NODES_FILE = 'nodes.jsonl';

/** The name of the file of a service. @param {string} service in lower case */
export function fileName(service) {
  const slug = Buffer.from(service).toString('latin1').replace(/[^a-z0-9.-]/g, '_').slice(0, SLUG_LENGTH);
  return `service-${slug}-${sha256(service).slice(0, 16)}.jsonl`;
}

/** Decides when a file may be written next. The wait doubles with each failure in a row. */
export class WriteSchedule {
  #failures = 0;
  #next = -Infinity;

  isOpen(now) {
    return now >= this.#next;
  }

  wrote(now, isDone) {
    this.#failures = isDone ? 0 : this.#failures + 1;
    this.#next = now + Math.min(WRITES_APART_MS * 2 ** Math.max(this.#failures - 1, 0), WRITES_APART_MAX_MS);
  }
}

/**
 * A folder of cache files. Does nothing if `folder` is null. Ignores files of another cluster. Methods do not reject:
 * they count failures and pass them to `warn`. When writes begin to fail, Node also prints one warning.
 * Failures of the default folder are not reported.
 */
export class Cache {
  writes = 0;
  errors = 0;
  ignored = 0;
  lastError = null;
  #folder;
  #nodes;
  #warn;
  #credential;
  #isFailing = false;

  /**
   * @param {string|null} folder
   * @param {import('./nodes.js').Nodes} nodes
   * @param {(error: CacheError) => void} warn
   * @param {string|null} credential for the default folder alone
   */
  constructor(folder, nodes, warn = () => {}, credential = null) {
    this.#folder = folder;
    this.#nodes = nodes;
    this.#warn = warn;
    this.#credential = credential;
  }

  /** The cache of a client with these settings. */
  static of(settings, nodes, warn, environment = process.env) {
    if (settings.cacheDir === null) return new Cache(defaultFolder(settings.nodes, environment), nodes, warn, credentialOf(settings));
    return new Cache(settings.cacheDir === 'none' ? null : settings.cacheDir, nodes, warn);
  }

  get #isDefault() {
    return this.#credential !== null;
  }

  /** The age above which a list from disk is not used. */
  get listAgeMaxMs() {
    return this.#isDefault ? DEFAULT_LIST_AGE_MAX_MS : Infinity;
  }

  /** Where this client writes a file, or null if it keeps none of this name. */
  pathOf(name) {
    if (!this.#folder || (this.#isDefault && name === NODES_FILE)) return null;
    const cluster = this.#nodes.configured.sort().join(' ') + (this.#isDefault ? `\n${this.#credential}` : '');
    return join(this.#folder, name.replace(/\.jsonl$/, `-${sha256(cluster).slice(0, 16)}.jsonl`));
  }

  /** The newest valid document of this cluster, or null. Here and in `write`, `name` is without the cluster. */
  async read(name, kind) {
    const own = this.pathOf(name);
    if (!own) return null;
    if (this.#isDefault) return (await belongsToThisUser(own)) ? this.#readFile(basename(own), kind) : null;
    const found = [];
    for (const one of await readdir(this.#folder).catch(() => [])) {
      if (one !== name && one.replace(/-[0-9a-f]{16}(?=\.jsonl$)/, '') !== name) continue;
      found.push({ one, at: (await lstat(join(this.#folder, one)).catch(() => null))?.mtimeMs ?? 0 });
    }
    for (const { one } of found.sort((a, b) => b.at - a.at)) {
      const document = await this.#readFile(one, kind);
      if (document) return document;
    }
    return null;
  }

  async #readFile(name, kind) {
    try {
      const document = unpack(await contentOf(join(this.#folder, name)), kind);
      return this.#nodes.hasConfigured(document.nodes) ? document : null;
    } catch (error) {
      if (error.code !== 'ENOENT') this.ignore(name, error);
      return null;
    }
  }

  /** Removes old files that no client needs. */
  async sweep() {
    for (const name of this.#folder ? await readdir(this.#folder).catch(() => []) : []) {
      const [, age] = REMOVED.find(([pattern]) => pattern.test(name)) ?? [];
      if (!age) continue;
      const path = join(this.#folder, name);
      const found = await lstat(path).catch(() => null);
      if (found?.isFile() && found.mtimeMs < Date.now() - age) await unlink(path).catch(() => {});
    }
  }

  /** Counts and reports a file that cannot be used. */
  ignore(name, error) {
    if (this.#isDefault) return;
    this.ignored += 1;
    this.#report(`ignoring the cache file ${join(this.#folder, name)}: ${error.message}; the next response replaces it`);
  }

  /** Writes a file. Resolves to false if that fails. */
  async write(name, kind, document) {
    const path = this.pathOf(name);
    if (!path) return true;
    const unfinished = join(this.#folder, `.${name}.${process.pid}.${randomBytes(4).toString('hex')}`);
    try {
      const content = pack(kind, { nodes: this.#nodes.order, ...document });
      await makeFolder(this.#folder);
      await withFile(unfinished, 'wx', (file) => file.writeFile(content).then(() => file.sync()));
      await rename(unfinished, path);
      await withFile(this.#folder, 'r', (folder) => folder.sync());
    } catch (error) {
      await unlink(unfinished).catch(() => {});
      if (this.#isDefault) return false;
      this.errors += 1;
      this.#report(
        `cannot write ${name} in the cache folder ${this.#folder}: ${error.message}; lists are kept in memory only. ` +
          'Make the folder writable, free some space, or set cacheDir to another folder',
      );
      if (!this.#isFailing) process.emitWarning(this.lastError, { type: 'MusterWarning', code: 'ERR_MUSTER_CACHE' });
      this.#isFailing = true;
      return false;
    }
    this.#isFailing = false;
    this.writes += 1;
    return true;
  }

  #report(text) {
    this.lastError = text;
    this.#warn(new CacheError(text));
  }
}

async function withFile(path, flags, use) {
  const file = await open(path, flags, 0o600);
  return use(file).finally(() => file.close());
}

function contentOf(path) {
  // Without O_NONBLOCK, opening a pipe would wait.
  return withFile(path, constants.O_RDONLY | constants.O_NONBLOCK, async (file) => {
    const found = await file.stat();
    if (!found.isFile()) throw new Error('it is not a regular file');
    if (found.size > FILE_BYTES_MAX) throw new Error(`it is larger than ${FILE_BYTES_MAX} bytes`);
    return file.readFile();
  });
}

/**
 * Creates a folder and its parents. mkdir has the option `recursive` for this, but it never returns on /proc, which
 * reports ENOENT for every new folder.
 */
async function makeFolder(path) {
  const make = () =>
    mkdir(path, { mode: 0o700 }).catch((error) => {
      if (error.code !== 'EEXIST') throw error;
    });
  try {
    await make();
  } catch (error) {
    if (error.code !== 'ENOENT' || dirname(path) === path) throw error;
    await makeFolder(dirname(path));
    await make();
  }
}

/** The content of a file. Throws if it is too large. */
export function pack(kind, document) {
  const body = Buffer.from(JSON.stringify(document));
  const head = { format: FORMAT, kind, bytes: body.length, sha256: sha256(body) };
  const whole = Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), body, Buffer.from('\n')]);
  if (whole.length > FILE_BYTES_MAX) throw new Error(`the file would have ${whole.length} bytes; at most ${FILE_BYTES_MAX} are allowed`);
  return whole;
}

/** The document of a file. Throws unless the file is complete and of this kind. */
export function unpack(content, kind) {
  const split = content.indexOf(NEW_LINE);
  const head = JSON.parse(content.subarray(0, Math.max(split, 0)).toString());
  if (head?.format !== FORMAT || head.kind !== kind) throw new Error(`it is not a file of kind ${kind} and format ${FORMAT}`);
  const body = content.subarray(split + 1, -1);
  if (content[content.length - 1] !== NEW_LINE || head.bytes !== body.length || head.sha256 !== sha256(body)) {
    throw new Error('it is incomplete or damaged');
  }
  const document = JSON.parse(body.toString());
  if (typeof document !== 'object' || document === null || Array.isArray(document)) throw new Error('its second line is not a JSON object');
  return document;
}

function sha256(content) {
  return createHash('sha256').update(content).digest('hex');
}
