// Sends one request for each instance, and shows the progress.
/** @import {Key} from '../lib/documents.js' */
/** @import {Dialog} from './dialog.js' */
import { hasStatus, messageOf } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { session } from '../lib/session.js';
import { count, number } from '../lib/text.js';
import { callout } from '../parts/layout.js';
import { announce, submitButton } from './dialog.js';

const AT_ONCE = 4; // a browser has six connections to a host, and the page goes on polling
const LASTING_REFUSALS = [400, 401, 403, 413];

/** @param {Key[]} keys */
export const subjectOf = (keys) => (keys.length === 1 ? instanceText(keys[0]) : count(keys.length, 'instance'));

/**
 * Closing the dialog stops the requests. If some fail, it stays open, lists them, and offers to repeat them if that
 * can help.
 * @template {Key} Item
 * @param {Dialog} dialog @param {Item[]} keys @param {(key: Item) => Promise<unknown>} send @param {string} verb
 * @param {() => Promise<unknown>} [finish] runs when all have succeeded
 */
export async function sendAll(dialog, keys, send, verb, finish) {
  const waiting = [...keys];
  /** @type {{key: Item, error: unknown}[]} */
  const failures = [];
  let done = 0;
  let running = true;
  const result = () => `${verb} ${number(done)} of ${count(keys.length, 'instance')}`;
  dialog.form = () => ({
    title: result(),
    leave: running ? 'Stop' : 'Close',
    body: [
      h('progress', { max: keys.length, value: done + failures.length, 'aria-label': 'Progress' }),
      failures.length > 0 && [
        h('div', { role: 'alert' }, callout('bad', h('b', null, `${number(failures.length)} failed.`))),
        h('ul.failures', { tabindex: 0, 'aria-label': 'Failures' }, failures.map(({ key, error }) =>
          h('li', null, h('p.lead', null, instanceText(key)), h('p.why', null, messageOf(error))))),
      ],
    ],
    buttons: !running && !failures.every(({ error }) => hasStatus(error, ...LASTING_REFUSALS)) &&
      submitButton('Try these again'),
    submit: () => sendAll(dialog, failures.map(({ key }) => key), send, verb, finish),
  });
  const work = async () => {
    for (let key; dialog.open && (key = waiting.shift());) {
      const sent = key;
      await send(sent).then(() => ++done, (error) => failures.push({ key: sent, error }));
      dialog.repaint();
    }
  };
  dialog.repaint();
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  running = false;
  if (failures.length > 0 && dialog.open) return session.refresh();
  if (done === keys.length) await finish?.();
  dialog.close();
  announce(done === keys.length ? `${verb} ${subjectOf(keys)}.` : `Stopped. ${result()}.`);
}
