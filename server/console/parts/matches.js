// Shows what a search has found: the fields of an instance that match, and the services and hosts that it names.
/** @import {Instance, InstancePage, Service} from '../lib/documents.js' */
/** @import {Child} from '../lib/dom.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { hostHref, serviceHref } from '../lib/place.js';
import { number } from '../lib/text.js';
import { icon } from './icons.js';
import { lookOfService, ownStates } from './service_states.js';
import { sizeOf } from './states.js';

const CONTEXT_LENGTH = 40; // on each side of a match

/** The texts in which the node searches. @param {Instance} instance */
function fieldsOf({ service, id, address, host_name: name, zone, port, secure_port: securePort, metadata }) {
  const host = address?.includes(':') ? `[${address}]` : address;
  return [service, serviceText(service), id, `${serviceText(service)}/${id}`, address, name, zone,
    ...[port, securePort].map((one) => one && `${host}:${one}`),
    ...Object.entries(metadata).map((entry) => entry.join('='))].flatMap((text) => text || []);
}

/** The field that matches best, and where. @param {string[]} fields @param {string} text */
function bestMatch(fields, text) {
  const pattern = new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'iu');
  const matches = fields.map((field) => pattern.exec(field)).filter((found) => found !== null)
    .map(({ 0: match, index, input }) =>
      ({ before: input.slice(0, index), match, after: input.slice(index + match.length) }));
  const rest = (/** @type {typeof matches[0]} */ { before, after }) =>
    (!after && /^[^=]*=$/.test(before) ? 0.5 : before.length + after.length); // a whole value is second best
  return matches.sort((a, b) => rest(a) - rest(b))[0];
}

/** "Exact match: shard=42". Neighbouring words are marked together if one field has them.
 * @param {Instance} instance @param {string} q @returns {Child} */
export function matchLine(instance, q) {
  const [fields, words] = [fieldsOf(instance), q.split(/\s+/)];
  const shown = [];
  while (words.length > 0) {
    const ofFirst = words.map((_, index) => bestMatch(fields, words.slice(0, index + 1).join(' '))).filter(Boolean);
    const found = ofFirst.at(-1);
    words.splice(0, Math.max(1, ofFirst.length));
    if (!found) continue; // in metadata that is too long for a row
    const { before, match, after } = found;
    shown.push([shown.length > 0 && ', ', before.length > CONTEXT_LENGTH && '…', before.slice(-CONTEXT_LENGTH),
      h('mark', null, match), after.slice(0, CONTEXT_LENGTH), after.length > CONTEXT_LENGTH && '…']);
  }
  return h('p.why', null, instance.exact ? 'Exact match' : 'Partial match',
    shown.length > 0 ? [': ', shown] : '. Its page has all its metadata.');
}

/** @param {Service} service */
export function serviceShortcut(service) {
  const [look, states] = [lookOfService(service), ownStates(service)];
  return h(`a.${look.tone}`, { key: service.name, href: serviceHref(service.name) },
    icon(look.icon), h('b', null, serviceText(service.name)),
    service.own_states ? ` ${number(states.up)} of ${number(sizeOf(states))} up` : ' service');
}

/** @param {string} name */
export const hostShortcut = (name) =>
  h('a.quiet', { key: `/${name}`, href: hostHref(name) }, icon('host'), h('b', null, name), ' host');

/** @param {string} label @param {Child[]} links */
export const shortcuts = (label, ...links) => h('nav.shortcuts', { 'aria-label': label }, links);

/** A list of services has the troubled ones first, so this one may be on any page.
 * @param {string} q @returns {Promise<Service | undefined>} the service with exactly this name */
export async function serviceCalled(q) {
  /** @type {InstancePage} */
  const { services } = await read('instances', { service: q, limit: 0 });
  return Object.entries(services).map(([name, service]) => ({ ...service, name }))[0];
}

/** Whether a host has exactly this address or name. @param {string} q @returns {Promise<boolean>} */
export const isHost = async (q) => (await read('instances', { host: q, limit: 0 })).total > 0;
