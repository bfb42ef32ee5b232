/** @import {Attributes} from '../lib/dom.js' */
/** @import {Target} from './targets.js' */
import { instanceText } from '../lib/names.js';
import { may } from '../lib/session.js';
import { button } from '../parts/layout.js';
import { drain } from './drain.js';
import { endDrains } from './end_drain.js';
import { endOverride } from './end_override.js';
import { picked } from './targets.js';

/** They drain an instance, or end its drain or its other override. An absent one cannot be drained.
 * @param {Target} target @param {Attributes} [attributes] */
export function drainButtons(target, attributes) {
  /** @param {string} text @param {string} key @param {() => void} act */
  const offer = (text, key, act) =>
    button(text, act, { key, 'aria-label': `${text} ${instanceText(target)}`, ...attributes });
  if (!may('operate', target.service)) return false;
  const targets = picked([target]);
  if (target.override?.value === 'OUT_OF_SERVICE') return offer('End drain', 'drain', () => endDrains(targets));
  return [target.override && offer('End override', 'override', () => endOverride(target)),
    'status' in target && offer('Drain', 'drain', () => drain(targets))];
}
