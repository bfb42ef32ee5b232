// A dialog that acts only on what it has shown. It may have been open for long, so it looks again before it acts.
/** @import {Child} from '../lib/dom.js' */
/** @import {Form} from './dialog.js' */
import { h } from '../lib/dom.js';
import { callout } from '../parts/layout.js';
import { Dialog } from './dialog.js';

/** @template State */
export class Question extends Dialog {
  hasChanged = false;

  /**
   * @param {{known?: State, look: () => Promise<State>, terms: (state: State) => unknown,
   *   form: (state: State | undefined) => Form}} parts `known` is what the page shows; without it, the dialog looks
   *   when it opens. `terms` returns the facts on which the answer depends.
   */
  constructor({ known, look, terms, form }) {
    super(() => this.withNotice(form(this.state)));
    this.state = known;
    this.look = look;
    this.terms = (/** @type {State} */ state) => JSON.stringify(terms(state));
  }

  show() {
    super.show();
    if (this.state === undefined) this.run(async () => (this.state = await this.look()));
    return this;
  }

  /** @param {Form} form @returns {Form} */
  withNotice(form) {
    const notice = this.hasChanged && h('div.changed', { tabindex: -1 }, callout('warn',
      h('b', null, 'This has changed meanwhile, so nothing was done.'), ' Check the present state below.'));
    const waits = this.state === undefined && this.busy && h('progress', { 'aria-label': 'Finding the instances' });
    return { ...form, body: [notice, waits, form.body] };
  }

  /** Acts if the terms are still those that the user has seen, and otherwise asks again.
   * @param {(state: State) => Promise<unknown>} act */
  async ifUnchanged(act) {
    const seen = this.state;
    const state = await this.look();
    this.state = state;
    this.hasChanged = seen !== undefined && this.terms(seen) !== this.terms(state);
    if (!this.open || seen === undefined) return;
    if (!this.hasChanged) return void await act(state);
    this.repaint();
    // So a second Enter does not confirm what the user has not read.
    /** @type {HTMLElement} */ (document.querySelector('dialog .changed')).focus();
  }
}

/** A warning that the user must tick. It loses the tick when its `key` changes.
 * @param {string} label @param {string} key @param {Child} text */
export const hurdle = (label, key, text) => callout('bad', text,
  h('label.confirm', { key }, h('input', { type: 'checkbox', required: true }), label));

/** All of them, since any may be the one that matters. @param {string} label @param {Child[]} names */
export const nameList = (label, names) =>
  h('ul.names', { key: label, tabindex: 0, 'aria-label': label }, names.map((name) => h('li', null, name)));
