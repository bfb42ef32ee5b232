/** @import {Preservation, Preservations} from '../lib/documents.js' */
/** @import {Item} from '../parts/layout.js' */
import { read, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { may, mayAll } from '../lib/session.js';
import { count, moment, sentence } from '../lib/text.js';
import { scopeText } from '../parts/events.js';
import { button, callout } from '../parts/layout.js';
import { announce, submitButton } from './dialog.js';
import { Question } from './question.js';

/** @param {Preservation} scope */
function release(scope) {
  const path = `self-preservation/${scope.kind}${scope.kind === 'all' ? '' : `/${encodeURIComponent(scope.name)}`}`;
  const evict = async () => {
    await write('DELETE', path);
    dialog.close();
    announce(`Released ${scopeText(scope)}.`);
  };
  /** @type {Question<number>} how many instances it preserves */
  const dialog = new Question({
    async look() {
      /** @type {Preservations} */
      const { scopes } = await read('self-preservation');
      const same = scopes.filter(({ kind, name, evicting }) => kind === scope.kind && name === scope.name && !evicting);
      return same.reduce((sum, one) => sum + one.preserved_count, 0);
    },
    terms: (size) => size,
    form: (size) => ({
      title: `Release the preservation of ${scopeText(scope)}`,
      body: size === 0 ? h('p.why', null, 'It has ended.') : [
        h('p.why', null, size && `It preserves ${count(size, 'instance')}. `,
          'All nodes then evict its preserved instances, a few at a time.'),
        callout('warn',
          'Release it only if these instances are dead. If the network has failed, they still serve calls. ',
          'A service that has only preserved instances loses its last one, so its callers find none.'),
      ],
      buttons: size !== 0 && submitButton('Release', { class: 'danger' }),
      submit: () => dialog.ifUnchanged(evict),
    }),
  });
  dialog.show();
}

/** Each node reports its own preservations. Returns the largest of each scope. @param {Preservation[]} scopes */
export function perScope(scopes) {
  const ascending = [...scopes].sort((a, b) => a.preserved_count - b.preserved_count);
  return [...new Map(ascending.map((scope) => [`${scope.kind} ${scope.name}`, scope])).values()];
}

/** A preservation with its reason, and the button that releases it. @param {Preservation} scope @returns {Item} */
export function preservationItem(scope) {
  const { kind, name, node_address: node, evicting, released_by: by } = scope;
  const end = evicting
    ? `${by ? `Released by ${by}` : 'It has ended'}, and the instances are being evicted.`
    : ['It ends by ', moment(scope.until), '.'];
  return {
    key: `${kind} ${name} ${node}`,
    tone: 'warn',
    icon: 'preserved',
    title: `Preserving ${count(scope.preserved_count, 'instance')} of ${scopeText(scope)}`,
    text: [sentence(scope.reason), ` Node ${node} decided at `, moment(scope.since), '. ', end],
    aside: (kind === 'service' ? may('operate', name) : mayAll('operate')) && !evicting &&
      button('Release', () => release(scope), { class: 'small', 'aria-label': `Release ${scopeText(scope)}` }),
  };
}
