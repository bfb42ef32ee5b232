// Pages return descriptions of elements, and `render` changes the document only where it differs from them. So focus,
// selected text and scroll positions outlast an update. A string always becomes a text node.

/**
 * @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes
 *   `key` identifies an element among its siblings, and `on…` is a listener.
 * @typedef {{tag: string, attributes: Attributes, children: (View | string)[]}} View
 * @typedef {View | string | number | false | null | undefined | {[index: number]: Child, length: number}} Child
 */

const SVG = 'http://www.w3.org/2000/svg';
// Control characters, and those that change the direction of the text around them.
const INVISIBLE = /(?!\n)[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu;

/** @type {WeakMap<Node, View>} what each element shows */
const shown = new WeakMap();
/** @type {(Node | null)[]} the focus and the selection; read once for each update, since that costs a layout */
let held = [];

/** Writes characters that could disguise a text as escapes. @param {string} text */
export function visible(text) {
  return text.replace(INVISIBLE, (one) => `\\u${one.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`);
}

/** @param {Child} child @returns {(View | string)[]} */
function flat(child) {
  if (Array.isArray(child)) return child.flatMap(flat);
  if (child === false || child === null || child === undefined || child === '') return [];
  return [typeof child === 'object' ? /** @type {View} */ (child) : visible(String(child))];
}

/** @param {Child} child @returns {string} */
export const textOf = (child) =>
  flat(child).map((one) => (typeof one === 'string' ? one : textOf(one.children))).join('');

/**
 * @param {string} selector a tag and its classes, such as `p.note.quiet`
 * @param {Attributes | null} [attributes]
 * @param {Child[]} children
 * @returns {View}
 */
export function h(selector, attributes, ...children) {
  const [tag, ...classes] = selector.split('.');
  const names = [...classes, attributes?.class].filter(Boolean).join(' ');
  return { tag, attributes: { ...attributes, class: names || null }, children: flat(children) };
}

/** A field whose text is incomplete, such as half a date, has the value ''. Writing that value would erase the text.
 * @param {Element} element @param {Attributes[string]} value */
function setValue(element, value) {
  if (element.localName === 'option' || Reflect.get(element, 'value') !== value) Reflect.set(element, 'value', value);
}

/** @param {Element} element @param {Attributes} before @param {Attributes} now */
function setAttributes(element, before, now) {
  for (const name of new Set([...Object.keys(before), ...Object.keys(now)])) {
    const value = now[name];
    if (name === 'checked' || name === 'indeterminate') Reflect.set(element, name, Boolean(value));
    else if (value === before[name] || name === 'key') continue;
    else if (name.startsWith('on')) Reflect.set(element, name, value ?? null);
    else if (name === 'value') setValue(element, value ?? '');
    // The policy forbids the attribute, but allows the object.
    else if (name === 'style') /** @type {HTMLElement} */ (element).style.cssText = String(value ?? '');
    else if (value === false || value === null || value === undefined) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? '' : String(value));
  }
}

/** Only a node of the same sort is reused. @param {View | string | undefined} view */
function sortOf(view) {
  return typeof view === 'object' ? `${view.tag} ${view.attributes.key ?? view.attributes.class}` : '';
}

/** @param {Element} parent @param {View | string} view @returns {ChildNode} */
function create(parent, view) {
  if (typeof view === 'string') return document.createTextNode(view);
  const drawn = view.tag === 'svg' || parent.namespaceURI === SVG;
  return drawn ? document.createElementNS(SVG, view.tag) : document.createElement(view.tag);
}

/** @param {Element} parent @param {(View | string)[]} views */
function setChildren(parent, views) {
  /** @type {Map<string, ChildNode[]>} */
  const unused = new Map();
  for (const node of parent.childNodes) {
    const sort = sortOf(shown.get(node));
    if (!unused.get(sort)?.push(node)) unused.set(sort, [node]);
  }
  const nodes = views.map((view) => unused.get(sortOf(view))?.shift() ?? create(parent, view));
  for (const node of [...unused.values()].flat()) node.remove();

  // A node that is moved loses the focus and the selection, so the others move around it.
  let place = parent.firstChild;
  nodes.forEach((node, index) => {
    if (node === place || held.some((one) => node.contains(one) && isAfter(node, place))) place = node.nextSibling;
    else parent.insertBefore(node, place);
    update(node, views[index]);
  });
}

/** @param {Node} node @param {Node | null} place */
function isAfter(node, place) {
  return place !== null && Boolean(place.compareDocumentPosition(node) & Node.DOCUMENT_POSITION_FOLLOWING);
}

/** @param {ChildNode} node @param {View | string} view */
function update(node, view) {
  if (typeof view === 'string') {
    if (node.nodeValue !== view) node.nodeValue = view;
    return;
  }
  const element = /** @type {Element} */ (node);
  setChildren(element, view.children); // first, since the value of a select needs its options
  setAttributes(element, shown.get(element)?.attributes ?? {}, view.attributes);
  shown.set(element, view);
}

/** @param {Element} parent @param {Child} content */
export function render(parent, content) {
  held = [document.activeElement, getSelection()?.anchorNode ?? null];
  setChildren(parent, flat(content));
}
