// Ends an override that is no drain, such as the one that has put a disabled instance online.
/** @import {Key, Override} from '../lib/documents.js' */
/** @import {Losses} from './losses.js' */
import { instancePath, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { overrideSentence } from '../parts/states.js';
import { announce, submitButton } from './dialog.js';
import { hasLosses, lossesOf, lossWarning, NO_LOSSES } from './losses.js';
import { Question } from './question.js';
import { picked } from './targets.js';

/** @param {string} reported the status; empty if the instance is absent */
function effectOf(reported) {
  if (!reported) return 'If it returns, it then has the status that it reports.';
  return `It then has the status that it reports, ${reported}, and gets ${reported === 'UP' ? '' : 'no '}calls.`;
}

/** @param {Key} key */
export function endOverride(key) {
  const name = instanceText(key);
  const end = async () => {
    await write('DELETE', `${instancePath(key)}/drain?all=true`);
    dialog.close();
    announce(`Ended the override of ${name}.`);
  };
  /** @type {Question<{override: Override | null, reported: string, losses: Losses}>} */
  const dialog = new Question({
    async look() {
      const found = await picked([key])();
      const reported = found.instances[0]?.reported_status ?? '';
      const override = [...found.instances, ...found.absent][0]?.override ?? null;
      return { override, reported, losses: reported === 'UP' || !override ? NO_LOSSES : await lossesOf(found) };
    },
    terms: (state) => state,
    form(state) {
      const { override, reported = '', losses = NO_LOSSES } = state ?? {};
      const canEnd = override && override.value !== 'OUT_OF_SERVICE';
      return {
        title: `End the override of ${name}`,
        body: state && [
          h('p.why', null, override ? overrideSentence(override, null) : 'It has no override.'),
          canEnd && [h('p', null, effectOf(reported)), lossWarning(losses, 'takes out', 'End it anyway')],
        ],
        buttons: (!state || canEnd) && submitButton('End override', { class: hasLosses(losses) && 'danger' }),
        submit: () => dialog.ifUnchanged(end),
      };
    },
  });
  dialog.show();
}
