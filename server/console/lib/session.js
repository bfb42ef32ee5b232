// Who uses the console, and what the roles allow. The node checks each request again.
/** @import {Whoami} from './documents.js' */

/**
 * `otherNodes` has the URLs to offer if this node fails. main.js sets the functions.
 * @type {{who: Whoami | null, otherNodes: string[], repaint: () => void, refresh: () => void}}
 */
export const session = { who: null, otherNodes: [], repaint() {}, refresh() {} };

/** `*` stands for any text. @param {string} pattern @param {string} name */
function matches(pattern, name) {
  const [first, ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined) return name === first;
  let from = first.length;
  for (const part of rest) {
    from = name.indexOf(part, from);
    if (from < 0) return false;
    from += part.length;
  }
  return name.startsWith(first) && name.slice(from).endsWith(last);
}

/** Like api::matches_any in the node. @param {string} pattern @param {string} service */
function covers(pattern, service) {
  const [wanted, parts] = [pattern.split('@@'), service.split('@@')];
  if (parts.length !== 3) return matches(pattern, service);
  const fits = /^\*+$/.test(wanted.at(-1) ?? '') ? parts.length >= wanted.length : parts.length === wanted.length;
  return fits && wanted.every((part, index) => matches(part, parts[index]));
}

/** Whether the role has no pattern. @param {string} role */
export const mayAll = (role) => session.who?.roles.includes(role) ?? false;

/** Without a service, any pattern of the role is enough. @param {string} role @param {string} [service] */
export function may(role, service) {
  const grants = (/** @type {string} */ one) =>
    one.startsWith(`${role}:`) && (service === undefined || covers(one.slice(role.length + 1), service));
  return mayAll(role) || (session.who?.roles.some(grants) ?? false);
}

/** @param {string} service */
export const mayWeigh = (service) => may('operate', service) || may('register', service);
