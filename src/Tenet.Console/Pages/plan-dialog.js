// The one dialog for all changes of many keys: it shows the plan, asks, writes, and accounts for a run that stops.

import { number } from './bytes.js';
import { button, clusterLine, field, h, tell } from './dom.js';
import { checkbox } from './key-fields.js';
import { keysText, messageOf } from './key-scope.js';
import { requireRights } from './plan.js';
import { showAccount, showPlan } from './plan-preview.js';
import { readOutlook, SentPlan } from './plan-sending.js';

/** @typedef {import('./plan.js').Plan} Plan */
/** @typedef {{ restoresExpired: boolean, keepsLeased: boolean, changesLocks: boolean }} LeaseChoices */

/**
 * @typedef {object} PlanOptions
 * @property {string} title
 * @property {(HTMLElement | false)[]} [fields] An input in any of them makes the plan anew.
 * @property {(work: import('./key-scope.js').Work, choices: LeaseChoices) => Promise<Plan | string>} make Gives the plan, or asks for what is missing.
 * @property {string} [yes] The button that writes. Without it, the plan is only shown.
 * @property {boolean} [isRollback] Whether it offers the choices for leases, and goes on past keys that change meanwhile, as tenetctl does.
 * @property {string} [done] Such as "Deleted". The count follows.
 * @property {{ text: string, run: () => void } | false} [next] A button that leads on to another dialog.
 * @property {() => void} [completed] Called if all of the plan was written.
 */

// To delete or overwrite more keys, one has to type their number.
const untypedMax = 100;

/** @type {{ title: string, run: SentPlan } | null} */
let last = null;

/** @returns {{ text: string, run: () => void } | null} A menu item that undoes the last plan that this tab wrote. */
export function lastUndo() {
  const written = last;
  return written && { text: `Undo "${written.title}"…`, run: () => openUndo(written.title, written.run) };
}

/**
 * @param {string} title
 * @param {SentPlan} run
 * @returns {void}
 */
function openUndo(title, run) {
  openPlan({ title: `Undo: ${title.replace(/^Undo: /, '')}`, make: run.readUndo.bind(run), isRollback: true, yes: 'Undo', done: 'Restored' });
}

/**
 * Opens the dialog. The event "keys-changed" follows whatever it writes.
 * @param {PlanOptions} options
 * @returns {void}
 */
export function openPlan(options) {
  new PlanDialog(options).open();
}

class PlanDialog {
  #options;
  /** @type {SentPlan | null} The plan on the screen, if it is that of the fields and can be written. */
  #plan = null;
  #stop = new AbortController();
  #isWriting = false;
  #expired = checkbox('Also write keys whose lease has ended', false);
  #leased = checkbox('Keep keys that have a lease as they are', false);
  #locks = checkbox('Also change locks and elections. A holder can lose its lock while it works', false);
  #stopped = checkbox('All controller managers and operators are stopped', false);
  #fields = h('fieldset', { input: () => this.#preview(300) });
  #shown = h('div', { class: 'plan-shown' });
  #progress = h('p', { class: 'hint', role: 'status' });
  #problem = h('p', { class: 'problem', role: 'alert' });
  #typed = h('input', { inputmode: 'numeric', autocomplete: 'off' });
  #question = h('div', { class: 'plan-question', input: () => this.#enable() });
  #wanted = '';
  #accept = h('button', { type: 'submit' });
  #footer = h('footer');
  #dialog = h('dialog', { class: 'wide planning' });

  /** @param {PlanOptions} options */
  constructor(options) {
    this.#options = options;
  }

  /** @returns {void} */
  open() {
    const { title, fields = [], yes = '' } = this.#options;
    this.#accept.textContent = yes;
    this.#fields.append(...fields.filter(Boolean), this.#expired.element, this.#leased.element, this.#locks.element);
    this.#expired.element.hidden = true;
    this.#leased.element.hidden = true;
    this.#locks.element.hidden = true;
    const form = h('form', {}, h('h2', {}, title), clusterLine(), this.#fields, this.#shown, this.#progress, this.#problem, this.#question, this.#footer);
    form.addEventListener('submit', (/** @type {Event} */ event) => {
      event.preventDefault();
      if (this.#plan && !this.#accept.disabled) this.#write(this.#plan, !this.#options.isRollback);
    });
    this.#dialog.setAttribute('aria-label', title);
    this.#dialog.addEventListener('cancel', (/** @type {Event} */ event) => {
      if (this.#isWriting) event.preventDefault();
      this.#stop.abort();
    });
    this.#dialog.addEventListener('close', () => {
      this.#stop.abort();
      this.#dialog.remove();
    });
    this.#dialog.append(form);
    document.body.append(this.#dialog);
    this.#preview(0);
    this.#dialog.showModal();
  }

  /** @returns {import('./key-scope.js').Work} */
  #begin() {
    this.#stop.abort();
    this.#stop = new AbortController();
    const { signal } = this.#stop;
    this.#plan = null;
    this.#problem.textContent = '';
    this.#question.replaceChildren();
    this.#enable();
    return { signal, report: text => { if (!signal.aborted) this.#progress.textContent = text; } };
  }

  /**
   * @param {string} text
   * @param {() => void} [then]
   * @returns {HTMLElement}
   */
  #closer(text, then = () => {}) {
    return button(() => {
      this.#dialog.close();
      then();
    }, { text });
  }

  /**
   * @param {number} delay How long to wait for more typing, in milliseconds.
   * @returns {Promise<void>}
   */
  async #preview(delay) {
    const { yes, next, make } = this.#options;
    const work = this.#begin();
    this.#fields.disabled = false;
    this.#shown.replaceChildren();
    this.#footer.replaceChildren(...yes ? [this.#closer('Cancel'), this.#accept] : [next ? this.#closer(next.text, next.run) : '', this.#closer('Close')]);
    work.report('Reading…');
    await new Promise(resolve => { setTimeout(resolve, delay); });
    try {
      work.signal.throwIfAborted();
      const choices = { restoresExpired: this.#expired.input.checked, keepsLeased: this.#leased.input.checked, changesLocks: this.#locks.input.checked };
      const plan = await make(work, choices);
      const outlook = yes && typeof plan !== 'string' && plan.steps.length > 0 ? await readOutlook(plan, work) : null;
      work.signal.throwIfAborted();
      work.report(typeof plan === 'string' ? plan : '');
      if (typeof plan !== 'string') this.#offer(plan, outlook);
    } catch (failure) {
      if (work.signal.aborted) return;
      work.report('');
      this.#problem.textContent = messageOf(failure);
      this.#footer.prepend(button(() => this.#preview(0), { text: 'Try again' }));
    }
  }

  /**
   * @param {Plan} plan
   * @param {import('./plan-sending.js').Outlook | null} outlook Null if there is nothing to write.
   * @returns {void}
   */
  #offer(plan, outlook) {
    this.#shown.replaceChildren(showPlan(plan, !this.#options.yes));
    if (!this.#options.yes) return;
    const changes = plan.steps.flat();
    this.#expired.element.hidden = !this.#expired.input.checked && !plan.leftOut.some(note => note.name === 'left_out_expired');
    this.#leased.element.hidden = !this.#leased.input.checked && !(this.#options.isRollback && changes.some(one => one.before?.lease));
    this.#locks.element.hidden = !this.#locks.input.checked && !plan.leftOut.some(note => note.name === 'left_out_locks');
    requireRights(changes.map(one => one.key));
    if (changes.length === 0) this.#progress.textContent = 'There is nothing to write.';
    const lost = changes.filter(one => one.before).length;
    const isLarge = lost > untypedMax || (plan.isEverything && lost > 1);
    const harms = new Set(changes.filter(one => one.before).map(one => one.after ? 'overwrites' : 'deletes'));
    const warning = plan.isEverything ? 'These are all the keys that you can see.' : `This ${[...harms].sort().join(' or ')} ${keysText(lost)}.`;
    this.#wanted = isLarge ? String(lost) : '';
    this.#typed.value = '';
    if (isLarge) this.#question.replaceChildren(field(`${warning} Type ${lost} to go on.`, this.#typed));
    this.#stopped.input.checked = !plan.controllers;
    if (plan.controllers) this.#question.prepend(h('div', { class: 'plan-caution' }, h('p', {}, `${plan.controllers}.`), this.#stopped.element));
    if (outlook?.noWayBack) this.#question.prepend(h('div', { class: 'plan-caution' }, h('p', {}, `${outlook.noWayBack}. Export the keys first.`)));
    this.#accept.className = lost > 0 ? 'danger' : 'primary';
    this.#plan = outlook && new SentPlan(plan, outlook);
    this.#enable();
  }

  /** @returns {void} */
  #enable() {
    this.#accept.disabled = this.#plan === null || !this.#stopped.input.checked || this.#typed.value.replace(/[,\s]/g, '') !== this.#wanted;
  }

  /**
   * @param {SentPlan} run
   * @param {boolean} stopsAtConflict
   * @returns {Promise<void>}
   */
  async #write(run, stopsAtConflict) {
    const work = this.#begin();
    /** @type {(event: Event) => void} */
    const stay = event => event.preventDefault();
    this.#fields.disabled = true;
    this.#footer.replaceChildren(button(() => this.#stop.abort(), { text: 'Stop' }));
    this.#isWriting = true;
    addEventListener('beforeunload', stay);
    await run.write(work, stopsAtConflict);
    removeEventListener('beforeunload', stay);
    this.#isWriting = false;
    dispatchEvent(new CustomEvent('keys-changed'));
    this.#account(run);
  }

  /**
   * @param {SentPlan} run
   * @returns {void}
   */
  #account(run) {
    const { title, done, completed, isRollback } = this.#options;
    const undo = () => openUndo(title, run);
    const mayHaveWritten = run.written.length > 0;
    // An Undo that fails at once must stay in the menu.
    if (mayHaveWritten && run.done.size > 0) last = { title, run };
    if (run.done.size === run.plan.steps.length) {
      this.#dialog.close();
      if (mayHaveWritten) tell(`${done} ${keysText(run.done.size)}. The revision before was ${number(run.revisionBefore)}.`, { text: 'Undo', run: undo });
      else tell('Somebody else has made the same changes meanwhile.');
      completed?.();
      return;
    }
    this.#progress.textContent = '';
    this.#problem.textContent = run.reason ? `Stopped: ${run.reason}` : 'Some keys were not written.';
    this.#shown.replaceChildren(showAccount(run));
    this.#footer.replaceChildren(...[
      mayHaveWritten && this.#closer('Undo…', undo),
      button(() => this.#preview(0), { text: 'Preview again' }),
      run.waiting.length > 0
        && button(() => this.#write(run, !isRollback && !run.hasConflicts), { text: run.hasConflicts ? 'Go on without changed keys' : 'Go on' }),
      this.#closer('Close'),
    ].filter(Boolean));
    // A browser lets a second Escape close any dialog.
    if (!this.#dialog.isConnected) {
      document.body.append(this.#dialog);
      this.#dialog.showModal();
    }
    this.#footer.lastChild.focus();
  }
}
