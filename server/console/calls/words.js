// Callers in sentences. client/cli/show/callers.cpp has the same words.
/** @import {CallEnd, Calls, UnknownName} from '../lib/documents.js' */
/** @import {Child} from '../lib/dom.js' */
/** @import {Item} from '../parts/layout.js' */
import { serviceText } from '../lib/names.js';
import { hostHref, serviceHref } from '../lib/place.js';
import { count, number } from '../lib/text.js';
import { callout, link } from '../parts/layout.js';

/** @type {Record<string, string>} */
const ABSENCES = { unreachable: 'is unreachable', no_answer: 'does not answer' };

/** @param {Child[]} parts @param {string} separator */
const joined = (parts, separator) => parts.filter(Boolean).map((part, index) => [index > 0 && separator, part]);

/** @param {CallEnd} end */
export const endLink = ({ service, address }) =>
  (service ? link(serviceHref(service), serviceText(service)) : link(hostHref(address), address));

/** "shop, cart; perhaps mail (a guess by address); unnamed clients at 10.0.0.9"
 * @param {CallEnd[]} ends @param {number} most of each kind */
export function endsPhrase(ends, most) {
  const names = (/** @type {(end: CallEnd) => unknown} */ wanted) => {
    const all = ends.filter(wanted);
    return all.length > 0 &&
      [joined(all.slice(0, most).map(endLink), ', '), all.length > most && ` and ${number(all.length - most)} more`];
  };
  const [guessed, unnamed] = [names(({ guess }) => guess), names(({ service }) => !service)];
  return joined([names(({ service, guess }) => service && !guess),
    guessed && ['perhaps ', guessed, ' (a guess by address)'], unnamed && ['unnamed clients at ', unnamed]], '; ');
}

/** @param {UnknownName} unknown @returns {Item} */
export function unknownNameItem({ name, suggestion, called_by: callers }) {
  return {
    key: `unknown ${name}`,
    tone: 'warn',
    icon: 'search',
    title: ['Likely mistake: no service is called ', link(serviceHref(name), serviceText(name))],
    text: ['It is watched by ', endsPhrase(callers, 3), '.',
      suggestion && [' Did you mean ', link(serviceHref(suggestion), serviceText(suggestion)), '?']],
  };
}

/** @param {Calls['missing_nodes']} nodes */
export const missingNodesCallout = (nodes) => nodes.length > 0 && callout('warn', 'The list is incomplete. ',
  nodes.map((one) => `Node ${one.node_address} ${ABSENCES[one.reason] ?? one.reason}. `));

/** @param {Calls} calls */
export function unseenSentence({ streams_of_all: ofAll, restricted }) {
  return ['Not seen: Eureka clients without the starter, DNS clients, programs with a fixed address',
    ofAll > 0 && `, ${count(ofAll, 'client')} watching all services`,
    restricted && ', services that your token may not read', '. So a missing caller proves nothing.'];
}
