/** The endpoints of a service with some metadata: which of them can serve a call, and which are ejected. */
import { Candidates } from './candidates.js';
import { Ejections } from './ejection.js';
import { SettingError } from './errors.js';
import { ServiceHistory } from './history.js';
import { shown } from './settings.js';
import { Split } from './split.js';

/** Equal metadata has the same key. Throws SettingError if it is wrong. */
export function keyOf(metadata) {
  const wanted = Object.entries(metadata ?? {}).sort();
  if (wanted.every(([, value]) => typeof value === 'string')) return JSON.stringify(wanted);
  throw new SettingError(`the metadata is ${shown(metadata)}; give strings as values, such as { group: 'bulk' }`);
}

export class Group {
  plain;
  secure;
  plainSplit;
  secureSplit;
  ejections;
  service = new ServiceHistory(); // of the calls that have asked for this group
  #metadata;

  /** An empty value in the metadata means: without this metadata. */
  constructor(metadata, settings, clock, random) {
    this.#metadata = Object.entries(metadata ?? {});
    this.plain = new Candidates(settings.zone);
    this.secure = new Candidates(settings.zone);
    this.plainSplit = new Split(settings.zone);
    this.secureSplit = new Split(settings.zone);
    this.ejections = new Ejections(settings, clock, random);
  }

  update(targets) {
    const members = targets.filter((one) => this.#hasMetadata(one.endpoint));
    this.plain.update(members.filter((one) => one.endpoint.isCallable()));
    this.secure.update(members.filter((one) => one.endpoint.isCallable(true)));
    this.plainSplit.update(this.plain.all);
    this.secureSplit.update(this.secure.all);
    this.ejections.update(members, [this.plain.all, this.secure.all]);
  }

  #hasMetadata({ metadata }) {
    return this.#metadata.every(([name, value]) => (Object.hasOwn(metadata, name) ? metadata[name] : '') === value);
  }

  /** Why no endpoint of the list can be called. */
  whyNone({ service, state, endpoints }, secure) {
    const begin = `cannot pick an endpoint of ${service}: `;
    if (!endpoints.length) {
      return begin + (state === 'never' ? 'no node has responded yet; check that one runs' : 'it has no instances; start one');
    }
    const found = endpoints.filter((one) => this.#hasMetadata(one));
    if (!found.length) return `${begin}it has no instances with this metadata; see GET /v1/services/${service}`;
    if (!found.some((one) => one.status === 'UP')) {
      return `${begin}none of its ${found.length} instances is UP; see GET /v1/services/${service}`;
    }
    return `${begin}none of its UP instances has an address and a ${secure ? 'secure_port' : 'port'}; register them with both`;
  }
}
