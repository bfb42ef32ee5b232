/** The endpoints and lists that a program gets. They are immutable. */

const WEIGHT = 100;
const WEIGHT_MAX = 10_000;
const LEASE_S = 90; // the duration of a lease if the document has none
const PORT_MAX = 65_535;
const SURROGATE = /[\ud800-\udfff]/;

/** One instance of a service. */
export class Endpoint {
  /** @param {Record<string, any>} document an instance, as the API returns it; throws if it has no id or no status */
  constructor(document) {
    const text = (name) => (typeof document?.[name] === 'string' ? document[name] : null);
    if (!text('id') || !text('status')) throw new Error('an instance has no id or no status');
    const port = (name) =>
      Number.isInteger(document[name]) && document[name] > 0 && document[name] <= PORT_MAX ? document[name] : null;
    const seconds = document.lease?.duration_s;
    const metadata = isObject(document.metadata) ? document.metadata : {};
    this.id = document.id;
    this.status = document.status;
    this.address = text('address');
    this.port = port('port');
    this.securePort = port('secure_port');
    this.zone = text('zone');
    this.metadata = Object.freeze(Object.fromEntries(Object.entries(metadata).map(([key, value]) => [key, String(value)])));
    this.weight = weightOf(this.metadata) ?? WEIGHT;
    this.leaseMs = 1000 * (Number.isInteger(seconds) && seconds > 0 ? seconds : LEASE_S);
    // Not enumerable, since it repeats the other fields.
    Object.defineProperty(this, 'document', { value: document, enumerable: false });
    Object.freeze(this);
  }

  /** Whether the endpoint is UP and has an address and a port. */
  isCallable(secure = false) {
    return this.status === 'UP' && Boolean(this.address) && (secure ? this.securePort : this.port) !== null;
  }
}

/** The endpoints of one service, sorted by id, and how current they are. */
export class Listing {
  /** @param {Omit<Listing, 'up'>} fields */
  constructor({ service, source, state, ageMs, missing, preserved = missing, endpoints }) {
    this.service = service;
    this.source = source;
    this.state = state;
    this.ageMs = ageMs;
    this.preserved = Object.freeze(preserved);
    this.endpoints = Object.freeze(endpoints);
    Object.freeze(this);
  }

  /** The endpoints that are UP. */
  get up() {
    return this.endpoints.filter((one) => one.status === 'UP');
  }
}

/** Returns a map from ids to endpoints. Throws if the document is not a list of instances. */
export function endpointsOf(document) {
  if (!Array.isArray(document?.instances)) throw new Error('the response is not a list of instances');
  return new Map(document.instances.map((one) => [one?.id, new Endpoint(one)]));
}

/** Null if the weight cannot be read. */
export function weightOf({ weight: text = '' }) {
  if (!text) return WEIGHT;
  if (/^[+-]?0+(\.0+)?$/.test(text)) return 0;
  const [, sign, digits] = /^([+-]?)0*(\d+)$/.exec(text) ?? [];
  if (digits === undefined) return null;
  return sign === '-' ? 1 : Math.min(Number(digits), WEIGHT_MAX);
}

function isObject(value) {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * Compares two strings by their UTF-8 bytes. The clients of all languages sort ids in this order. The operator `<`
 * compares UTF-16 units instead, which gives another order for characters above U+FFFF.
 */
export function byBytes(a, b) {
  if (SURROGATE.test(a) || SURROGATE.test(b)) return Buffer.compare(Buffer.from(a), Buffer.from(b));
  return a < b ? -1 : Number(a > b);
}
