// Puts an instance online that has registered through Nacos as disabled.
/** @import {Instance} from '../lib/documents.js' */
/** @import {Attributes} from '../lib/dom.js' */
import { instancePath, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { may } from '../lib/session.js';
import { button } from '../parts/layout.js';
import { isDisabled } from '../parts/states.js';
import { announce, Dialog, submitButton } from './dialog.js';

/** @param {Instance} instance @param {Attributes} [attributes] */
export function enableButton(instance, attributes) {
  const name = instanceText(instance);
  const enable = () => {
    const dialog = new Dialog(() => ({
      title: `Put ${name} online`,
      body: h('p.why', null, 'It then gets calls, also after it reconnects, unless others have drained it.'),
      buttons: submitButton('Put online'),
      async submit() {
        await write('PUT', `${instancePath(instance)}/enable`);
        dialog.close();
        announce(`Put ${name} online.`);
      },
    }));
    dialog.show();
  };
  return may('operate', instance.service) && isDisabled(instance) &&
    button('Put online', enable, { key: 'enable', 'aria-label': `Put ${name} online`, ...attributes });
}
