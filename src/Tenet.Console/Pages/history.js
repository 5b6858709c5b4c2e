// The section History: who changed which keys when, and the way to take that back.

import { encode, number, show } from './bytes.js';
import { button, h } from './dom.js';
import { describe, FilterForm, scopeOf, selectorOf } from './history-filter.js';
import { revisionRow } from './history-row.js';
import { undoChanges } from './key-rollback.js';
import { messageOf, notesOnRights } from './key-scope.js';
import { linkToHistory } from './links.js';
import { mayWriteSome } from './rights.js';
import { timeText } from './times.js';
import { callUndo, sentence } from './undo-calls.js';

/**
 * @typedef {object} Page
 * @property {import('./history-row.js').Listed[]} revisions
 * @property {string | null} since The point of the start.
 * @property {string} until That of the end.
 * @property {number} newest The revision of the end.
 * @property {number} reached All changes after this revision are listed.
 * @property {boolean} isComplete
 * @property {string | null} lack Why nothing older can be listed.
 * @property {string[]} omissions
 */

const rowsMax = 5000;
const isReadOnly = document.documentElement.dataset.mode === 'read';

export const create = () => new HistoryView();

/** @type {(count: number) => string} */
const revisionsText = count => count === 1 ? '1 revision' : `${number(count)} revisions`;

/** @type {(stamp: import('./undo-calls.js').Stamp) => string} */
const stampText = ({ revision, author, time }) =>
  `revision ${number(revision)}${author && ` by ${show(encode(author))}`}${time ? ` at ${timeText(new Date(time))}` : ''}`;

class HistoryView {
  /** @type {import('./history-filter.js').Filter} That of the rows. The form may be ahead of it. */
  #filter = {};
  /** @type {Page[]} */
  #pages = [];
  #stop = new AbortController();
  #form = new FilterForm(filter => {
    history.pushState(null, '', linkToHistory(filter));
    this.#restart(filter);
  });
  #count = h('strong', { role: 'status' });
  #clear = h('a', { href: '#history' }, 'Clear the filter');
  #newer = button(() => this.#restart(), { text: 'Look for newer changes', class: 'link', hidden: true });
  #undoMany = button(() => this.#undoSelected(), { icon: 'restore', text: 'Undo', hidden: true });
  #notes = h('div', { class: 'log-notes' });
  #rows = h('ol', { 'aria-label': 'Changes', change: () => this.#paint() });
  #end = h('div', { class: 'log-end' });
  #heads = h('div', { class: 'log-row log-heads', 'aria-hidden': 'true' },
    Object.entries({ revision: 'Revision', time: 'Time', author: 'Author', what: 'Changes' }).map(([name, text]) => h('span', { class: `log-${name}` }, text)));
  element = h('section', { class: 'log' }, h('h1', { class: 'unseen' }, 'History'), this.#form.element,
    h('div', { class: 'log-top' },
      h('div', { class: 'bar' }, this.#count, this.#clear, this.#newer, h('span', { class: 'grow' }), this.#undoMany,
        button(() => this.#restart(), { icon: 'refresh', title: 'Read again (r)', class: 'quiet' })),
      this.#notes, this.#heads),
    this.#rows, this.#end);

  constructor() {
    for (const type of ['signed-in', 'keys-changed']) addEventListener(type, () => this.element.isConnected && this.#restart());
    // Rows that came by themselves would move another "Undo this" under the hand.
    addEventListener('revision', event => {
      this.#newer.hidden = 'until' in this.#filter || !(/** @type {CustomEvent} */ (event).detail > this.#pages[0]?.newest);
    });
  }

  /** @param {string} rest */
  show(rest) {
    this.#form.filter = Object.fromEntries(new URLSearchParams(rest));
    this.#restart(this.#form.filter);
  }

  hide() {
    this.#stop.abort();
  }

  /**
   * @param {KeyboardEvent} event
   * @returns {boolean}
   */
  press({ key }) {
    if (key === '/') this.#form.element.querySelector('input')?.select();
    if (key === 'r') this.#restart();
    return ['/', 'r'].includes(key);
  }

  /** @param {{ target: HTMLElement }} event */
  leaveField({ target }) {
    target.blur();
  }

  /** @param {import('./history-filter.js').Filter} [filter] */
  #restart(filter = this.#filter) {
    this.#stop.abort();
    this.#stop = new AbortController();
    this.#filter = filter;
    this.#pages = [];
    this.#newer.hidden = true;
    this.#rows.replaceChildren();
    this.#paint();
    this.#readOlder();
  }

  async #readOlder() {
    const [filter, { signal }, cancel] = [this.#filter, this.#stop, new AbortController()];
    const progress = h('span', { role: 'status' }, 'Reading…');
    this.#end.replaceChildren(progress, button(() => cancel.abort(), { text: 'Stop' }));
    try {
      const selector = selectorOf(filter);
      // "5m" means a later state by the time of the next page.
      const period = { since: this.#pages[0]?.since ?? filter.since, until: this.#pages.at(-1)?.reached ?? filter.until?.replace(/^now$/, '') };
      /** @type {import('./key-scope.js').Work} */
      const work = { signal: AbortSignal.any([signal, cancel.signal]), report: text => { progress.textContent = text; } };
      /** @type {Page} */
      const page = await callUndo('history', { ...selector, ...period }, work);
      signal.throwIfAborted();
      this.#pages.push(page);
      this.#rows.append(...page.revisions.map(one =>
        revisionRow(one, { filter, selector, signal, undo: mayWriteSome() && (() => this.#undoRevisions([one])) })));
      this.#end.replaceChildren(...this.#endOf(page));
      this.#paint();
    } catch (failure) {
      if (signal.aborted) return;
      const reason = cancel.signal.aborted ? 'Stopped.' : h('span', { class: 'problem', role: 'alert' }, messageOf(failure));
      this.#end.replaceChildren(reason, button(() => this.#readOlder(), { text: 'Try again' }));
    }
  }

  /**
   * @param {Page} page
   * @returns {(HTMLElement | string)[]} What stands below the last row.
   */
  #endOf({ isComplete, lack, reached }) {
    const { length } = this.#rows.children;
    if (isComplete && length > 0) return [this.#filter.since ? 'This period has no older changes.' : 'There are no older changes.'];
    if (isComplete && this.#isFiltered) return ['No change matches this filter.'];
    if (isComplete) return ['No key has been written yet. Each change will be listed here, with its time and its author.'];
    const reach = length > 0 ? '' : this.#noChangesAfter(reached);
    if (lack) return [`${reach}Nothing older can be listed. ${sentence(lack)}`];
    if (length >= rowsMax) return [h('a', { href: linkToHistory({ ...this.#filter, until: String(reached) }) }, 'Go on with older changes')];
    return [reach, button(() => this.#readOlder(), { text: 'Show older changes' })];
  }

  /**
   * @param {number} reached
   * @returns {string} A sentence about only the revisions that were read.
   */
  #noChangesAfter(reached) {
    const { newest } = this.#pages[0];
    if (!this.#filter.until) return `No changes after revision ${number(reached)}. `;
    return reached < newest ? `No changes in revisions ${number(reached + 1)} to ${number(newest)}. ` : 'No revision of this period was read. ';
  }

  get #isFiltered() {
    return Object.keys(this.#filter).length > 0;
  }

  /** @returns {number[]} */
  get #ticked() {
    return [...this.#rows.querySelectorAll('.log-pick :checked')].map(box => Number(box.value));
  }

  /** Whether the filter names a period of which only a part is listed. */
  get #hasUnlisted() {
    return Boolean(this.#pages[0]?.since) && !this.#pages.at(-1)?.isComplete;
  }

  #paint() {
    const { length } = this.#rows.children;
    const ticked = this.#ticked.length;
    const all = this.#hasUnlisted ? 'Undo all that match…' : `Undo all ${number(length)} listed…`;
    this.element.classList.toggle('may-undo', mayWriteSome());
    this.#count.textContent = length > 0 ? `${revisionsText(length)}${this.#pages.at(-1)?.isComplete ? '' : ' so far'}, newest first` : '';
    this.#heads.hidden = length === 0;
    this.#clear.hidden = !this.#isFiltered;
    this.#undoMany.hidden = !mayWriteSome() || (ticked === 0 && (length < 2 || !this.#isFiltered));
    this.#undoMany.classList.toggle('primary', ticked > 0);
    this.#undoMany.lastChild.textContent = ticked > 0 ? `Undo ${number(ticked)} selected…` : all;
    const notes = new Set([...notesOnRights(scopeOf(this.#filter)), ...this.#pages.flatMap(page => page.omissions.map(sentence))]);
    if (length > 0 && isReadOnly) notes.add('This console is read-only. To undo all of a revision, run "tenetctl rollback --only REVISION".');
    this.#notes.replaceChildren(...[...notes].map(note => h('p', { class: 'hint' }, note)));
  }

  #undoSelected() {
    const [{ since, until }] = this.#pages;
    const listed = this.#pages.flatMap(page => page.revisions);
    const ticked = new Set(this.#ticked);
    const older = this.#pages.at(-1)?.isComplete ? [] : ['Older changes may match too, and are not undone. To cover a whole period, set "Since".'];
    if (ticked.size > 0) this.#undoRevisions(listed.filter(one => ticked.has(one.revision)));
    else if (this.#hasUnlisted) this.#undo('Undo all changes that match', { since, until }, []);
    else this.#undoRevisions(listed, older);
  }

  /**
   * @param {import('./undo-calls.js').Stamp[]} stamps
   * @param {string[]} [notes]
   */
  #undoRevisions(stamps, notes = []) {
    // Without the space, "5,400" could be one revision.
    const only = stamps.map(one => one.revision).join(', ');
    this.#undo(`Undo ${stamps.length === 1 ? stampText(stamps[0]) : revisionsText(stamps.length)}`, { only }, notes);
  }

  /**
   * @param {string} title
   * @param {object} changes
   * @param {string[]} notes
   */
  #undo(title, changes, notes) {
    const limits = describe(this.#filter);
    const filtered = limits ? [`Only what the filter selects: ${limits}.`] : [];
    undoChanges(title, { ...selectorOf(this.#filter), ...changes }, [...filtered, ...notes, ...notesOnRights(scopeOf(this.#filter))]);
  }
}
