// Puts an instance online that has registered through Nacos as disabled.
/** @import {Instance} from '../lib/documents.js' */
/** @import {Attributes} from '../lib/dom.js' */
import { instancePath, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { may } from '../lib/session.js';
import { button } from '../parts/layout.js';
import { isDisabled, overrideSentence } from '../parts/states.js';
import { announce, submitButton } from './dialog.js';
import { Question } from './question.js';
import { presentInstance } from './targets.js';

/** @param {Instance} instance */
function enable(instance) {
  const name = instanceText(instance);
  const putOnline = async () => {
    await write('PUT', `${instancePath(instance)}/enable`);
    dialog.close();
    announce(`Put ${name} online.`);
  };
  /** @type {Question<Instance | null>} */
  const dialog = new Question({
    known: instance,
    look: () => presentInstance(instance),
    terms: (present) => present && [isDisabled(present), present.override],
    form: (present) => ({
      title: `Put ${name} online`,
      body: present && isDisabled(present)
        ? [h('p.why', null, 'It then gets calls, also after it reconnects, unless others have drained it. ',
          'Your own drain of it ends.'),
          present.override && h('p.why', null, overrideSentence(present.override, null))]
        : h('p.why', null, `It is no longer ${present ? 'disabled' : 'registered'}.`),
      buttons: present && isDisabled(present) && submitButton('Put online'),
      submit: () => dialog.ifUnchanged(putOnline),
    }),
  });
  dialog.show();
}

/** @param {Instance} instance @param {Attributes} [attributes] */
export function enableButton(instance, attributes) {
  const label = `Put ${instanceText(instance)} online`;
  return may('operate', instance.service) && isDisabled(instance) &&
    button('Put online', () => enable(instance), { key: 'enable', 'aria-label': label, ...attributes });
}
