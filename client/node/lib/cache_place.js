/** Finds the default cache folder. "The default folder" in client/CONTRACT.md has the rules. */
import { lstat } from 'node:fs/promises';
import { isAbsolute, join, resolve } from 'node:path';

const LOOPBACK = /:\/\/((.*\.)?localhost\.?|127(\.[0-9]+)+|0\.0\.0\.0|\[([0:]+1?|::ffff:127\..*)\])(:[0-9]+)?$/i;

/**
 * Null if a client with these nodes gets no folder by default.
 * @param {readonly string[]} nodes
 * @param {Record<string, string|undefined>} environment
 * @returns {string|null}
 */
export function defaultFolder(nodes, environment) {
  if (nodes.every((node) => LOOPBACK.test(node))) return null;
  try {
    const caches = environment.XDG_CACHE_HOME || join(environment.HOME ?? '', '.cache');
    return isAbsolute(caches) ? join(caches, 'muster') : null;
  } catch {
    return null; // Deno may allow only some variables
  }
}

/**
 * The path stands for the token in the file, so that the lists outlast a rotation.
 * @param {{token: string|null, tokenFile: string|null}} settings
 * @returns {string}
 */
export function credentialOf({ token, tokenFile }) {
  return tokenFile ? resolve(tokenFile) : (token ?? '');
}

/**
 * False if there is no such file, too. On Windows, all files have the owner 0.
 * @param {string} path
 * @returns {Promise<boolean>}
 */
export function belongsToThisUser(path) {
  return lstat(path)
    .then(({ uid }) => uid === (process.geteuid?.() ?? 0))
    .catch(() => false);
}
