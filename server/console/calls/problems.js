// What the callers add to the problems of the overview.
/** @import {Calls} from '../lib/documents.js' */
import { read } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count } from '../lib/text.js';
import { endsPhrase, unknownNameItem } from './words.js';

const NAMES = 6;
const MISTAKES = 3;

/** The overview works without callers. @param {import('../lib/place.js').Query} query
 * @returns {Promise<Calls | null>} */
const readCalls = (query) => read('calls', query).catch(() => null);

/** @param {string} service */
export const readCallers = (service) => readCalls({ service, direction: 'incoming', limit: 1000 });

/** @param {Calls} calls @param {boolean} isUnserved whether the service is out, and no reserve gets its calls */
function callersLine({ called_by: callers, truncated, missing_nodes: missing }, isUnserved) {
  if (callers.length === 0) {
    return isUnserved && h('span.example', null, 'No caller is seen, but the nodes cannot see every kind of client.');
  }
  return h('span.example', null, h('b', null, 'Called by '), endsPhrase(callers, NAMES),
    truncated || missing.length > 0 ? '. The list is incomplete.' : '.');
}

/** Adds the callers to the first problem of each service, and the likely mistakes after all problems.
 * @param {import('../parts/problems.js').Problem[]} problems */
export async function addCallers(problems) {
  const firsts = problems.filter((one) =>
    one.service && one === problems.find(({ service }) => service === one.service));
  const [all] = await Promise.all([readCalls({}), ...firsts.map(async (problem) => {
    const calls = await readCallers(problem.service ?? '');
    if (calls) problem.text = [problem.text, callersLine(calls, Boolean(problem.out && !problem.served))];
  })]);
  const unknown = all?.unknown_names ?? [];
  problems.push(...unknown.slice(0, MISTAKES).map(unknownNameItem));
  const others = unknown.slice(MISTAKES).map(({ name }) => ({ service: name, guess: false, address: '' }));
  if (others.length === 0) return;
  problems.push({ key: 'unknown names', tone: 'warn', icon: 'search', text: endsPhrase(others, others.length),
    title: `${count(others.length, 'more watched name')} that no service has` });
}
