// The one dialog, and the message that confirms an action.
/** @import {Attributes, Child} from '../lib/dom.js' */
import { messageOf, warnings } from '../lib/api.js';
import { h, render } from '../lib/dom.js';
import { session } from '../lib/session.js';
import { sentence } from '../lib/text.js';
import { button, callout } from '../parts/layout.js';

const element = /** @type {HTMLDialogElement} */ (document.getElementById('dialog'));
const MESSAGE_MS = 6000;

/** @type {Dialog | null} */
let latest = null;

/** What a dialog is about, and who may answer it. */
const situation = () => JSON.stringify([location.hash, session.who?.identity, session.who?.roles]);

/** A dialog belongs to the page and the user for which it has opened. Call it before each paint. */
export function closeOutdatedDialog() {
  if (latest?.situation !== situation()) latest?.close();
}

export const message = { text: '', until: 0 };

/** @param {string} text */
export function announce(text) {
  Object.assign(message, { text, until: performance.now() + MESSAGE_MS });
  session.repaint();
  session.refresh();
}

/** @typedef {{title: string, body: Child, buttons?: Child, submit?: () => Promise<unknown>, leave?: string}} Form */

export class Dialog {
  open = true;
  busy = false;
  error = '';
  situation = situation();
  /** @type {string[]} */
  warnings = [];

  /** @param {() => Form} form */
  constructor(form) {
    this.form = form;
  }

  show() {
    const opener = document.activeElement;
    latest = this;
    render(element, null);
    this.repaint();
    element.onclose = () => {
      if (element.open) return; // the next dialog has opened already
      this.open = false;
      render(element, null); // it may hold a token
      if (!opener?.isConnected) document.querySelector('h1')?.focus();
    };
    element.showModal();
    return this;
  }

  close() {
    if (this.open) element.close();
    this.open = false;
  }

  /** Runs one piece of work at a time, and shows its error and warnings. @param {() => Promise<unknown>} work */
  async run(work) {
    if (this.busy) return;
    Object.assign(this, { busy: true, error: '' });
    this.repaint();
    try {
      await work();
    } catch (error) {
      this.error = messageOf(error);
      if (!this.open) announce(this.error);
    }
    this.busy = false;
    this.warnings = [...warnings];
    warnings.clear();
    if (!this.open && this.warnings.length > 0) { // a message would vanish before it is read
      const notice = new Dialog(() => ({ title: 'Done, with a warning', body: h('p.why', null, message.text),
        leave: 'Close' }));
      notice.warnings = this.warnings;
      notice.show();
    }
    this.repaint();
  }

  repaint() {
    if (!this.open) return;
    const { title, body, buttons, submit, leave = 'Cancel' } = this.form();
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      if (submit) this.run(submit);
    };
    const focused = document.activeElement;
    render(element, h('form', { onsubmit, 'aria-busy': String(this.busy) },
      h('h2', { id: 'dialog-title' }, title),
      h('div.body', null, body),
      h('div.error', { role: 'alert' }, this.error && callout('bad', this.error),
        this.warnings.map((text) => callout('warn', sentence(text)))),
      h('footer', null, button(leave, () => this.close(), { key: 'leave' }), buttons)));
    if (!focused?.isConnected) element.querySelector('button')?.focus();
  }
}

/** The second click of a double click would answer a question that the first has raised. @param {MouseEvent} event */
const onclick = (event) => {
  if (event.detail > 1) event.preventDefault();
};

/** @param {string} text @param {Attributes} [attributes] */
export const submitButton = (text, attributes) => h('button.primary', { type: 'submit', onclick, ...attributes }, text);

/** @param {string} label @param {Child} control */
export const field = (label, control) => h('label.field', { key: label }, h('span', null, label), control);
