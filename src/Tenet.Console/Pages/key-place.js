// What can be done with many keys: with the folder that somebody works in, or with the selection.

import { show } from './bytes.js';
import { button, h, icon, menu } from './dom.js';
import { deleteKeys, deleteSelection } from './key-deletion.js';
import { exportPrefix, exportSelection, importKeys } from './key-files.js';
import { renameFolder } from './key-rename.js';
import { rollBackPrefix, rollBackScope, showChangesSince } from './key-rollback.js';
import { linkToHistory } from './links.js';
import { lastUndo } from './plan-dialog.js';
import { mayWriteSome } from './rights.js';

/**
 * @typedef {object} Context
 * @property {string} place The prefix that somebody works on.
 * @property {number} revision That of the list, if it shows the past. Otherwise 0.
 * @property {import('./key-scope.js').Search} [search]
 * @property {(to: string) => void} renamed
 */

/** @typedef {{ text: string, run: () => unknown, isDangerous?: boolean } | false | null} Item */

/** @type {(revision: number) => string} */
const whenOf = revision => revision ? String(revision) : '';

/**
 * @param {Context} context
 * @returns {Item[]}
 */
export function placeActions({ place, revision, search, renamed }) {
  const mayChange = mayWriteSome();
  return [
    { text: 'Export as JSON…', run: () => exportPrefix(place, 'json', revision, search) },
    { text: 'Export as YAML…', run: () => exportPrefix(place, 'yaml', revision, search) },
    mayChange && { text: 'Import…', run: importKeys },
    mayChange && place !== '' && !search && { text: 'Rename the folder…', run: () => renameFolder(place, renamed) },
    mayChange && { text: 'Roll back…', run: () => rollBackPrefix(place, whenOf(revision)) },
    lastUndo(),
    mayChange && { text: 'Delete keys…', isDangerous: true, run: () => deleteKeys(place, search) },
  ];
}

/** The bar below the list. It names the folder or the selection, and offers their actions. */
export class PlaceBar {
  #selection;
  #changed;
  /** @type {Context} */
  #context = { place: '', revision: 0, renamed: () => {} };
  #name = h('span', { class: 'mono grow' });
  #history = h('a', { title: 'Who changed these keys, and when' }, 'History');
  #count = h('span', { class: 'grow', role: 'status' });
  #ofPlace = h('div', { class: 'bar small' }, icon('folder'), this.#name, this.#history,
    button(() => showChangesSince(this.#context.place, whenOf(this.#context.revision)), { icon: 'clock', text: 'What changed…' }),
    menu('More for this folder', () => placeActions(this.#context)));
  #delete = button(() => this.deleteSelected(), { icon: 'trash', text: 'Delete…', class: 'danger-text' });
  #more = menu('More for the selection', () => this.#selectionActions());
  #ofSelection = h('div', { class: 'bar small' }, this.#count, this.#delete, this.#more,
    button(() => this.#end(), { icon: 'close', title: 'End the selection (Esc)', class: 'quiet' }));
  element = h('div', { class: 'place' }, this.#ofPlace);

  /**
   * @param {import('./key-selection.js').KeySelection} selection
   * @param {() => void} changed Called when the bar has ended the selection.
   */
  constructor(selection, changed) {
    this.#selection = selection;
    this.#changed = changed;
  }

  /**
   * @param {Context} context
   * @returns {void}
   */
  show(context) {
    const { isOn, isEmpty, text } = this.#selection;
    this.#context = context;
    const bar = isOn ? this.#ofSelection : this.#ofPlace;
    if (this.element.firstChild !== bar) this.element.replaceChildren(bar);
    this.#name.textContent = show(context.place) || 'all keys';
    this.#history.href = linkToHistory({ prefix: show(context.place) });
    this.#count.textContent = text;
    this.#delete.hidden = isEmpty || !mayWriteSome();
    this.#more.hidden = isEmpty;
  }

  /** @returns {void} */
  deleteSelected() {
    if (!this.#delete.hidden) deleteSelection(this.#selection.scope, () => this.#end());
  }

  /** @returns {void} */
  #end() {
    this.#selection.end();
    this.#changed();
  }

  /** @returns {Item[]} */
  #selectionActions() {
    const { scope } = this.#selection;
    const { revision } = this.#context;
    return [
      { text: 'Export as JSON…', run: () => exportSelection(scope, 'json', revision) },
      { text: 'Export as YAML…', run: () => exportSelection(scope, 'yaml', revision) },
      mayWriteSome() && { text: 'Roll back…', run: () => rollBackScope(scope, whenOf(revision)) },
    ];
  }
}
