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

/** @param {Calls} calls @param {boolean} isDown whether callers find no working instance */
function callersLine({ called_by: callers, truncated, missing_nodes: missing }, isDown) {
  if (callers.length === 0) return isDown && h('span.example', null, 'No caller is seen, but some kinds cannot be.');
  return h('span.example', null, h('b', null, isDown ? 'Affects ' : 'Called by '), endsPhrase(callers, NAMES),
    truncated || missing.length > 0 ? '. The list is incomplete.' : '.');
}

/** Adds the callers to the first problem of each service, and the likely mistakes after all problems.
 * @param {import('../parts/problems.js').Problem[]} problems */
export async function addCallers(problems) {
  const firsts = problems.filter((one) =>
    one.service && one === problems.find(({ service }) => service === one.service));
  const [all] = await Promise.all([readCalls({}), ...firsts.map(async (problem) => {
    const calls = await readCalls({ service: problem.service, direction: 'incoming', limit: 1000 });
    if (!calls) return;
    // An only instance that hangs is still UP, and an idle reserve is healthy but gets no calls.
    const working = problem.outage ? { total: Number(problem.served) }
      : await read('instances', { service: problem.service, status: 'UP', health: 'ok', limit: 0 }).catch(() => null);
    problem.text = [problem.text, callersLine(calls, working?.total === 0)];
  })]);
  const unknown = all?.unknown_names ?? [];
  problems.push(...unknown.slice(0, MISTAKES).map(unknownNameItem));
  const others = unknown.slice(MISTAKES).map(({ name }) => ({ service: name, guess: false, address: '' }));
  if (others.length === 0) return;
  problems.push({ key: 'unknown names', tone: 'warn', icon: 'search', text: endsPhrase(others, others.length),
    title: `${count(others.length, 'more watched name')} that no service has` });
}
