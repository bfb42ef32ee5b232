/** @import {Instance} from '../lib/documents.js' */
import { instancePath, write } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { instanceText } from '../lib/names.js';
import { mayWeigh } from '../lib/session.js';
import { button, callout } from '../parts/layout.js';
import { ownWeight, weightOf } from '../parts/states.js';
import { announce, field, submitButton } from './dialog.js';
import { Question } from './question.js';
import { presentInstance } from './targets.js';

const WEIGHT_MAX = 10_000;

/** @param {Instance} instance */
function weightsOf(instance) {
  const [present, override] = [ownWeight(instance), instance.metadata_overrides?.weight];
  return { present, registered: override ? weightOf(override.registered) : present, isOverridden: Boolean(override) };
}

/** NaN unless it is a weight. @param {string} text */
const typedWeight = (text) => (/^\d+$/.test(text.trim()) && Number(text) <= WEIGHT_MAX ? Number(text) : NaN);

/** @param {Instance} instance */
function changeWeight(instance) {
  const name = instanceText(instance);
  const path = `${instancePath(instance)}/metadata`;
  let typed = String(weightsOf(instance).present);

  /** @param {() => Promise<unknown>} request @param {number} weight */
  const change = (request, weight) => dialog.ifUnchanged(async () => {
    await request();
    dialog.close();
    announce(`The weight of ${name} is ${weight}.`);
  });
  const set = () => {
    const weight = typedWeight(typed);
    if (isNaN(weight)) throw new Error(`The weight must be a whole number from 0 to ${WEIGHT_MAX}.`);
    return change(() => write('PATCH', path, { weight: String(weight) }), weight);
  };
  const reset = (/** @type {number} */ weight) => change(() => write('DELETE', `${path}?key=weight`), weight);
  const oninput = (/** @type {any} */ event) => {
    typed = event.target.value;
    dialog.repaint();
  };
  /** @type {Question<ReturnType<typeof weightsOf> | null>} */
  const dialog = new Question({
    known: weightsOf(instance),
    look: () => presentInstance(instance).then((present) => present && weightsOf(present)),
    terms: (weights) => weights,
    form: (weights) => ({
      title: `Weight of ${name}`,
      body: !weights ? h('p.why', null, 'It is no longer registered.') : [
        h('p.why', null, `Instances ${instance.share ? 'with one share ' : ''}get calls in proportion to their `,
          `weights. This one has ${weights.present}, and registered with ${weights.registered}. `,
          'A change lasts until you reset it, or the instance is removed.'),
        // A field of the type number would drop letters and commas, and so turn "1,5" into 15.
        field(`Weight, from 0 to ${WEIGHT_MAX}`,
          h('input', { name: 'weight', inputmode: 'numeric', autocomplete: 'off', value: typed, oninput })),
        h('div.warning', { role: 'status' }, callout('quiet', typedWeight(typed) === 0
          ? 'With weight 0, it gets no calls while another instance can take them.'
          : h('b', null, 'Eureka callers ignore weights by default.'))),
      ],
      buttons: weights && [
        weights.isOverridden &&
          button(`Reset to ${weights.registered}`, () => dialog.run(() => reset(weights.registered)), { key: 'reset' }),
        submitButton('Set weight'),
      ],
      submit: set,
    }),
  });
  dialog.show();
}

/** @param {Instance} instance @param {import('../lib/dom.js').Attributes} [attributes] */
export function weightButton(instance, attributes) {
  const label = `Weight of ${instanceText(instance)}`;
  return mayWeigh(instance.service) &&
    button('Weight', () => changeWeight(instance), { key: 'weight', 'aria-label': label, ...attributes });
}
