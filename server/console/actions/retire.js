// Ends the alert about a service or a node that is gone for good.
import { write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { may, mayAll } from '../lib/session.js';
import { button } from '../parts/layout.js';
import { announce, Dialog, submitButton } from './dialog.js';

/** @param {'service' | 'node'} kind @param {string} name */
export function retireButton(kind, name) {
  const subject = `${kind} ${serviceText(name)}`;
  const retire = () => {
    const dialog = new Dialog(() => ({
      title: `Retire ${subject}`,
      body: h('p.why', null, 'Do this if it is gone for good. Its alert ends at once. If it returns, it counts again.',
        kind === 'node' && ' First remove it from cluster.peers on the other nodes, and send them SIGHUP.'),
      buttons: submitButton('Retire'),
      async submit() {
        const { document } = await write('PUT', `retired/${kind}s/${encodeURIComponent(name)}`);
        dialog.close();
        announce(`Retired ${subject}.${document.known ? '' : ' This node does not remember it; check the name.'}`);
      },
    }));
    dialog.show();
  };
  return (kind === 'service' ? may('operate', name) : mayAll('operate')) &&
    button('Retire', retire, { class: 'small', key: 'retire', 'aria-label': `Retire ${subject}` });
}
