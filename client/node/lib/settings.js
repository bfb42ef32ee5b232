/** The settings and their defaults; docs/clients/overview.md explains each. Also checks names and URLs. */
import { randomBytes } from 'node:crypto';
import { isIPv6 } from 'node:net';
import { SettingError } from './errors.js';

/** The limit of configured nodes, and also of discovered nodes. */
export const NODES_MAX = 64;
/** The limit for each client. A registration that has ended makes room for another one. */
export const REGISTRATIONS_MAX = 64;
/** The limit for each client. */
export const SERVICES_MAX = 256;
/** The limit for the body of a response. */
export const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

const DEFAULT_NODE = 'http://127.0.0.1:8761';
const STATUSES = ['UP', 'DOWN', 'STARTING', 'OUT_OF_SERVICE', 'UNKNOWN'];
/** A scheme, a name or an address, perhaps a port. Group 2 is an IPv6 address, group 3 the port. */
const NODE = /^https?:\/\/(\[([0-9a-f:.]+)\]|[a-z0-9._-]{1,253})(?::([1-9][0-9]{0,4}))?\/?$/i;
const ALIAS = /^(?!localhost$)[a-z][a-z0-9_-]*$/;
const PORT_MAX = 65_535;
/** Nothing but one or two dots, a control character, or half of a surrogate pair. */
const NOT_A_NAME = /^\.{0,2}$|[\u0000-\u001f\u007f\p{Surrogate}]/u;
const INSTANCE_BYTES_MAX = 512;
const SERVICE_BYTES_MAX = 255;
const NUMBER_MAX = 1e10;

/** Settings that are numbers: their defaults and minimums. All but `ejectAfter` are milliseconds. */
const NUMBERS = {
  pollMs: [5000, 1],
  peersMs: [300_000, 1],
  connectTimeoutMs: [500, 1],
  requestTimeoutMs: [2000, 1],
  callConnectTimeoutMs: [1000, 1],
  attemptTimeoutMs: [0, 0],
  retryMs: [250, 1],
  quarantineMs: [1000, 1],
  quarantineMaxMs: [60_000, 1],
  readyTimeoutMs: [3000, 0],
  preserveMs: [0, 0],
  ejectAfter: [3, 1],
  ejectMs: [10_000, 1],
  ejectMaxMs: [300_000, 1],
  warmUpMs: [0, 0],
  drainMs: [6000, 0],
  stopTimeoutMs: [2000, 1],
};

/** Settings and their variables. If the program gives no setting of a group, the group comes from the environment. */
const CREDENTIALS = [
  { token: 'MUSTER_TOKEN', tokenFile: 'MUSTER_TOKEN_FILE' },
  { caFile: 'MUSTER_CA_FILE' },
  { certificateFile: 'MUSTER_CERTIFICATE_FILE', keyFile: 'MUSTER_KEY_FILE' },
];

/**
 * All settings, frozen. Settings that are not given have their defaults.
 * @param {Record<string, unknown>} options
 * @param {Record<string, string|undefined>} environment
 */
export function settle(options = {}, environment = process.env) {
  const { nodes, clientId = randomBytes(16).toString('hex'), cacheDir: folder, watch = true, zone = null, aliases = {}, ...rest } = options;
  const cacheDir = folder ?? (environment.MUSTER_CACHE_DIR || null);
  if (typeof clientId !== 'string') throw new SettingError('clientId is not a string; give one, or leave it out');
  if (cacheDir !== null && (typeof cacheDir !== 'string' || !cacheDir)) {
    throw new SettingError('cacheDir is not a path; give the path of a folder, or "none" to keep lists in memory');
  }
  if (typeof watch !== 'boolean') throw new SettingError(`watch is ${shown(watch)}; give true or false`);
  if (zone !== null && typeof zone !== 'string') throw new SettingError(`zone is ${shown(zone)}; give its name, or leave it out`);
  const found = { nodes: nodesOf(nodes ?? environmentNodes(environment)), clientId, cacheDir, watch, zone, ...credentialsOf(rest, environment) };
  found.aliases = aliasesOf(aliases);
  found.callerName = callerNameOf(rest.callerName);
  for (const [name, [usual, least]] of Object.entries(NUMBERS)) {
    found[name] = number(name, rest[name] ?? usual, least);
  }
  for (const name of Object.keys(rest)) {
    if (Object.hasOwn(found, name)) continue;
    throw new SettingError(`there is no setting ${name}; the settings are ${Object.keys(found).join(', ')}`);
  }
  Object.defineProperty(found, 'token', { enumerable: false }); // so that printing the settings does not show it
  return Object.freeze(found);
}

function callerNameOf(given) {
  try {
    return (given ?? '') === '' ? null : serviceKey(given);
  } catch (error) {
    throw new SettingError(`callerName: ${error.message}`);
  }
}

function aliasesOf(given) {
  const entries = Object.entries(given ?? {});
  if (entries.every(([host]) => ALIAS.test(host))) return Object.fromEntries(entries.map(([host, one]) => [host, serviceKey(one)]));
  throw new SettingError(`aliases is ${shown(given)}; give host names in lower case, without dots, and their services`);
}

function credentialsOf(options, environment) {
  const found = {};
  for (const group of CREDENTIALS) {
    const isGiven = Object.keys(group).some((name) => options[name]);
    for (const [name, variable] of Object.entries(group)) {
      const value = (isGiven ? options[name] : environment[variable]) || null;
      if (value && typeof value !== 'string') throw new SettingError(`${name} is not a string; give one, or leave it out`);
      found[name] = value;
    }
  }
  if (found.token && found.tokenFile) throw new SettingError('token and tokenFile are both set; give only one');
  if (!found.certificateFile !== !found.keyFile) throw new SettingError('only one of certificateFile and keyFile is set; give both');
  return found;
}

/**
 * Checks a setting that is a number.
 * @param {string} name
 * @param {unknown} value
 * @param {number} least
 */
export function number(name, value, least = 0) {
  if (typeof value !== 'number' || !(value >= least && value < NUMBER_MAX)) {
    throw new SettingError(`${name} is ${shown(value)}; give a number of at least ${least}`);
  }
  return value;
}

function environmentNodes(environment) {
  const named = (environment.MUSTER_NODES ?? '').split(',').flatMap((part) => part.trim() || []);
  return named.length ? named : [DEFAULT_NODE];
}

function nodesOf(given) {
  if (!Array.isArray(given)) throw new SettingError("nodes is not an array; give a list of URLs: nodes: ['http://HOST:PORT']");
  const nodes = [...new Set(given.map(nodeUrl))];
  if (nodes.length < 1 || nodes.length > NODES_MAX) {
    throw new SettingError(`nodes has ${nodes.length} URLs; give 1 to ${NODES_MAX}`);
  }
  return Object.freeze(nodes);
}

/**
 * The URL of a node in the form in which URLs are compared: without a trailing slash.
 * @param {unknown} text
 */
export function nodeUrl(text) {
  if (String(text).includes('@')) {
    // The error must not show the password.
    throw new SettingError('the URL of a node has a user; write https://HOST:PORT, and use the setting token');
  }
  const [, , ipv6, port = 0] = (typeof text === 'string' && NODE.exec(text)) || [null, null, null, Infinity];
  if (port > PORT_MAX || (ipv6 && !isIPv6(ipv6))) {
    throw new SettingError(`${shown(text)} is not the URL of a node; write http://HOST:PORT, without a path, a user or blanks`);
  }
  return text.replace(/\/$/, '');
}

/**
 * The name of a service in lower case, which is the form in which names are compared.
 * @param {unknown} service
 */
export function serviceKey(service) {
  if (!isName(service, SERVICE_BYTES_MAX) || /[/\\]/.test(service)) {
    throw new SettingError(
      `${shown(service)} is not the name of a service; ` +
        `give 1 to ${SERVICE_BYTES_MAX} bytes of text, without slashes and control characters`,
    );
  }
  if (Buffer.byteLength(service) !== service.length) return service; // nodes convert names that are not ASCII
  return service.toLowerCase();
}

/**
 * Checks the id of an instance.
 * @param {unknown} instance
 */
export function instanceKey(instance) {
  if (!isName(instance, INSTANCE_BYTES_MAX)) {
    throw new SettingError(
      `${shown(instance)} is not the id of an instance; give 1 to ${INSTANCE_BYTES_MAX} bytes without control characters`,
    );
  }
  return instance;
}

function isName(text, bytesMax) {
  return typeof text === 'string' && !NOT_A_NAME.test(text) && Buffer.byteLength(text) <= bytesMax;
}

/**
 * Checks a status.
 * @param {unknown} status
 */
export function statusOf(status) {
  if (!STATUSES.includes(status)) {
    throw new SettingError(`${shown(status)} is not a status; use one of ${STATUSES.join(', ')}`);
  }
  return status;
}

const SHOWN_MAX = 80;

/** A value for an error message, shortened. */
export function shown(value) {
  const text = typeof value === 'string' ? JSON.stringify(value) : String(value);
  return text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text;
}
