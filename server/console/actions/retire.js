// Ends the alert about a service or a node that is gone for good.
import { write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { serviceText } from '../lib/names.js';
import { may, mayAll, session } from '../lib/session.js';
import { button, callout, outsideLink } from '../parts/layout.js';
import { announce, Dialog, submitButton } from './dialog.js';

const STILL_LISTED = 'A node that still has it as a peer keeps alerting.';

/** @param {'service' | 'node'} kind @param {string} name */
export function retireButton(kind, name) {
  const subject = `${kind} ${serviceText(name)}`;
  const retire = () => {
    const dialog = new Dialog(() => ({
      title: `Retire ${subject}`,
      body: [h('p.why', null, 'Do this if it is gone for good. If it returns, it counts again.'),
        kind === 'service' ? h('p.why', null, 'Its alert ends at once.') : callout('warn',
          'First remove it from cluster.peers on every node, and send them SIGHUP. ', STILL_LISTED,
          ' This node knows only its own list', session.otherNodes.length > 0
            ? [', so check the others:', session.otherNodes.map((url) => [' ', outsideLink(`${url}/ui/#/nodes`)])]
            : '.')],
      buttons: submitButton('Retire'),
      async submit() {
        const { document } = await write('PUT', `retired/${kind}s/${encodeURIComponent(name)}`);
        dialog.close();
        announce([`Retired ${subject}.`, kind === 'node' && STILL_LISTED,
          !document.known && 'This node does not remember it; check the name.'].filter(Boolean).join(' '));
      },
    }));
    dialog.show();
  };
  return (kind === 'service' ? may('operate', name) : mayAll('operate')) &&
    button('Retire', retire, { class: 'small', key: 'retire', 'aria-label': `Retire ${subject}` });
}
