/** @import {Instance} from '../lib/documents.js' */
import { instancePath, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { mayWeigh } from '../lib/session.js';
import { button, callout } from '../parts/layout.js';
import { weightOf } from '../parts/states.js';
import { announce, Dialog, field, submitButton } from './dialog.js';

/** @param {Instance} instance */
function changeWeight(instance) {
  const name = instanceText(instance);
  const path = `${instancePath(instance)}/metadata`;
  const override = instance.metadata_overrides?.weight;
  const registered = weightOf(override ? override.registered : instance.metadata.weight);
  let typed = String(weightOf(instance.metadata.weight));

  /** @param {Promise<unknown>} request @param {number} weight */
  const finish = async (request, weight) => {
    await request;
    dialog.close();
    announce(`The weight of ${name} is ${weight}.`);
  };
  const set = () => finish(write('PATCH', path, { weight: String(Number(typed)) }), Number(typed));
  const reset = () => finish(write('DELETE', `${path}?key=weight`), registered);
  const oninput = (/** @type {any} */ event) => {
    typed = event.target.value;
    dialog.repaint();
  };
  /** @type {Dialog} */
  const dialog = new Dialog(() => {
    const zero = typed !== '' && Number(typed) === 0;
    return {
      title: `Weight of ${name}`,
      body: [
        h('p.why', null, `Instances get calls in proportion to their weights. This one registered with ${registered}. `,
          'A change lasts until you reset it, or the instance is removed.'),
        field('Weight, from 0 to 10000',
          h('input', { name: 'weight', type: 'number', min: 0, max: 10_000, required: true, value: typed, oninput })),
        h('div.warning', { role: 'status' }, callout('quiet', zero
          ? 'With weight 0, it gets no calls while another instance can take them.'
          : h('b', null, 'Eureka callers ignore weights by default.'))),
      ],
      buttons: [
        override && button(`Reset to ${registered}`, () => dialog.run(reset), { key: 'reset' }),
        submitButton('Set weight'),
      ],
      submit: set,
    };
  });
  dialog.show();
}

/** @param {Instance} instance @param {import('../lib/dom.js').Attributes} [attributes] */
export function weightButton(instance, attributes) {
  const label = `Weight of ${instanceText(instance)}`;
  return mayWeigh(instance.service) &&
    button('Weight', () => changeWeight(instance), { key: 'weight', 'aria-label': label, ...attributes });
}
