/** The names that earlier releases had. They emit no warning, so that a program prints nothing new after an update. */
import { SettingError } from './errors.js';

/**
 * The name under which the options give the setting `preserveMs`.
 *
 * Options that have all settings are a copy, such as `{ ...client.settings, holdMs: 500 }`. Then `preserveMs` has the
 * value of the original, and `holdMs` is the change.
 * @param {Record<string, unknown>} options
 * @param {string[]} names all settings
 * @returns {'holdMs' | 'preserveMs'}
 */
export function preserveOption(options, names) {
  const { holdMs = null, preserveMs = null } = options;
  if (holdMs === null) return 'preserveMs';
  const isCopy = names.every((name) => name in options || name === 'token'); // the token is not enumerable
  if (preserveMs === null || preserveMs === holdMs || isCopy) return 'holdMs';
  throw new SettingError('holdMs and its new name preserveMs have different values; give only preserveMs');
}

/**
 * Adds `holdMs`. It is not enumerable, so settings are compared, printed and copied as without it.
 * @param {{preserveMs: number}} settings
 */
export function addOldSettings(settings) {
  Object.defineProperty(settings, 'holdMs', { value: settings.preserveMs });
}

/**
 * Adds `missing` to all lists, in the same way.
 * @param {{preserved: readonly string[]}} prototype
 */
export function addOldListingNames(prototype) {
  Object.defineProperty(prototype, 'missing', {
    get() {
      return this.preserved;
    },
  });
}

/**
 * Adds `learnt`. It is enumerable, because programs pass this plain object on as a whole.
 * @template {{discovered: string[]}} Nodes
 * @param {Nodes} nodes
 */
export function withOldNodesNames(nodes) {
  return { ...nodes, learnt: [...nodes.discovered] };
}
