// Requests to the node that serves the page. The token is kept for this tab only, and is sent only in a header.
/** @import {Key} from './documents.js' */
/** @import {Query} from './place.js' */
import { queryText } from './place.js';
import { followClock } from './text.js';

export const root = new URL('..', location.href);
const TOKEN_KEY = `muster token ${root.pathname}`;
const TIMEOUT_MS = 10_000;
const KNOWN_MAX = 64;

/** @type {Map<string, {etag: string, body: unknown}>} the latest responses, for If-None-Match */
const known = new Map();
let token = stored((storage) => storage.getItem(TOKEN_KEY));

/** What the headers of the latest response said. */
export const node = { isolated: false };

/** @type {Set<string>} the Muster-Warning headers of writes, until they are shown */
export const warnings = new Set();

export class ApiError extends Error {
  /** @param {number} status 0 if the node did not respond @param {string} message
   * @param {string} [problem] the end of its type, such as `no-calls-left` */
  constructor(status, message, problem) {
    super(message);
    this.status = status;
    this.problem = problem;
  }
}

/** Browsers may forbid storage. The token then lasts until a reload. @param {(storage: Storage) => any} use */
function stored(use) {
  try {
    return use(sessionStorage);
  } catch {
    return null;
  }
}

export const hasToken = () => Boolean(token);

/** @param {string | null} value */
export function setToken(value) {
  token = value;
  known.clear();
  stored((storage) => (value ? storage.setItem(TOKEN_KEY, value) : storage.removeItem(TOKEN_KEY)));
}

/** @param {string} method @param {string} target @param {Record<string, string>} headers @param {object} [body] */
async function exchange(method, target, headers, body) {
  // With X-Requested-With, a 401 does not make the browser ask for a password.
  const all = { 'X-Requested-With': 'muster-console', ...(token && { Authorization: `Bearer ${token}` }), ...headers };
  let response, text;
  try {
    response = await fetch(new URL(`v1/${target}`, root), {
      method, headers: all, body: JSON.stringify(body), cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    text = await response.text();
  } catch {
    throw new ApiError(0, 'The node does not respond.');
  }
  const document = /json/.test(response.headers.get('Content-Type') ?? '') && text ? JSON.parse(text) : null;
  if (document || [204, 304].includes(response.status)) {
    followClock(response.headers.get('Date'));
    node.isolated = response.headers.has('Muster-Isolated');
    if (response.status < 400) return { response, document };
    const decoded = document.type?.endsWith(':no-such-path') && target.includes('%2F');
    if (decoded) throw new ApiError(response.status, 'A proxy has decoded the slash in this name. It must keep %2F.');
    if (document.type?.endsWith(':not-ready')) throw new ApiError(503, `The node is not ready. ${document.detail}`);
    if (document.detail) throw new ApiError(response.status, document.detail, document.type?.split(':').at(-1));
  }
  throw new ApiError(0, `The node does not respond: a proxy sent HTTP ${response.status} in its place.`);
}

/** @param {string} path below /v1/ @param {Query} [query] @returns {Promise<any>} */
export async function read(path, query = {}) {
  const target = path + queryText(query);
  const before = known.get(target);
  const { response, document } = await exchange('GET', target, before ? { 'If-None-Match': before.etag } : {});
  const body = response.status === 304 ? before?.body : document;
  const etag = response.headers.get('ETag');
  known.delete(target);
  // The tag of a single instance does not cover the times and the evidence of its lease.
  if (etag && !path.includes('/instances/')) known.set(target, { etag, body });
  if (known.size > KNOWN_MAX) known.delete([...known.keys()][0]);
  return body;
}

/** What /v1/whoami says about a token, without using it for anything else. @param {string} candidate */
export async function tryToken(candidate) {
  return (await exchange('GET', 'whoami', { Authorization: `Bearer ${candidate}` })).document;
}

/** Waits and repeats it while a rate limit refuses it. @param {string} method @param {string} target
 * @param {object} [body] */
export async function write(method, target, body) {
  for (let attempts = 5; ; --attempts) {
    try {
      const result = await exchange(method, target, body ? { 'Content-Type': 'application/json' } : {}, body);
      const warning = result.response.headers.get('Muster-Warning');
      if (warning) warnings.add(warning);
      return result;
    } catch (error) {
      if (!hasStatus(error, 429) || attempts === 1) throw error;
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }
  }
}

/** @param {unknown} error @param {number[]} statuses */
export const hasStatus = (error, ...statuses) => error instanceof ApiError && statuses.includes(error.status);

/** For `catch`: a request with one of these statuses gives null. @param {number[]} statuses */
export const orNull = (...statuses) => (/** @type {unknown} */ error) =>
  (hasStatus(error, ...statuses) ? null : Promise.reject(error));

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {Key} key */
export const instancePath = ({ service, id }) =>
  `services/${encodeURIComponent(service)}/instances/${encodeURIComponent(id)}`;
