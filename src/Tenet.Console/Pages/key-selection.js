import { number } from './bytes.js';
import { keysText } from './key-scope.js';

/** @typedef {{ key?: string, folder?: string }} Row */

/** Keys and folders that somebody has picked. A folder stands for all keys in it. */
export class KeySelection {
  /** Whether the rows have boxes, and a click on a key picks it. */
  isOn = false;
  /** @type {Set<string>} */
  #keys = new Set();
  /** @type {Set<string>} */
  #folders = new Set();

  /** @returns {boolean} */
  get isEmpty() {
    return this.#keys.size + this.#folders.size === 0;
  }

  /** @returns {import('./key-scope.js').Scope} */
  get scope() {
    return { prefixes: [...this.#folders].sort(), keys: [...this.#keys].sort() };
  }

  /** @returns {string} */
  get text() {
    const folders = this.#folders.size === 1 ? '1 folder' : `${number(this.#folders.size)} folders`;
    const parts = [this.#folders.size > 0 && folders, this.#keys.size > 0 && keysText(this.#keys.size)].filter(Boolean);
    return this.isEmpty ? 'Nothing selected' : `${parts.join(' and ')} selected`;
  }

  /**
   * @param {Row} row
   * @returns {boolean} Whether the row is picked, itself or with a folder around it.
   */
  has({ key, folder }) {
    const name = key ?? folder ?? '';
    return (key !== undefined && this.#keys.has(key)) || [...this.#folders].some(one => name.startsWith(one));
  }

  /**
   * @param {Row} row
   * @returns {void}
   */
  add(row) {
    this.isOn = true;
    if (this.has(row)) return;
    const { key, folder } = row;
    if (key !== undefined) this.#keys.add(key);
    if (folder === undefined) return;
    for (const names of [this.#keys, this.#folders]) for (const name of names) if (name.startsWith(folder)) names.delete(name);
    this.#folders.add(folder);
  }

  /**
   * A row inside a picked folder gives up the whole folder: what is left must never include it.
   * @param {Row} row
   * @returns {void}
   */
  toggle(row) {
    if (!this.has(row)) {
      this.add(row);
      return;
    }
    const name = row.key ?? row.folder ?? '';
    this.#keys.delete(name);
    for (const folder of this.#folders) if (name.startsWith(folder)) this.#folders.delete(folder);
  }

  /** @returns {void} */
  end() {
    this.isOn = false;
    this.#keys.clear();
    this.#folders.clear();
  }
}
