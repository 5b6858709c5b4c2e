import { decode, endOfPrefix, show } from './bytes.js';
import { readableRange } from './readable.js';
import { isSecret } from './secrets.js';

const pageMax = 5000;

// To find a key in a larger folder, the page lists that key alone.
const locatedMax = 50_000;

// How much is read at once while values are searched.
const bytesWanted = 2_000_000;

/**
 * The keys below a prefix as rows: a folder for all keys that share a part up to the separator, or a list of the keys that contain a text. Everything is
 * read page by page, as of one revision, when somebody looks at it.
 *
 * A row is a folder { folder, name, depth, isOpen, count }, a key { key, name, depth, revision, version, lease, found } or, where keys are still to be read,
 * { from, end, prefix, depth }.
 */
export class KeyTree {
  rows = [];
  revision = 0;
  count = 0;
  matches = 0;
  scanned = 0;
  isLoaded = false;
  #stop = new AbortController();
  #counting = [];
  #counters = 0;

  /** `opened` holds the folders that are open, and is kept up to date. `text` leaves only keys that contain it, or whose values do if these are searched. */
  constructor({ prefix = '', separator = '/', revision = 0, text = '', searchesValues = false, opened = new Set(), changed, failed }) {
    Object.assign(this, { prefix, separator: text ? '' : separator, text: text.toLowerCase(), searchesValues, revision, opened, changed, failed });
    this.rows = [this.#rest(prefix, prefix, 0)];
  }

  /** Reads the first page, and the folders that were open. */
  async start() {
    await this.read(this.rows[0]);
    // A tree that begins with one folder only says nothing: that folder is opened.
    for (let i = 0; this.rows.length === i + 1 && this.rows[i].folder && !this.rows[i].isOpen && i < 8; i++) await this.toggle(this.rows[i]);
  }

  stop() {
    this.#stop.abort();
  }

  get length() {
    return this.rows.length;
  }

  get isReading() {
    return this.rows.some(row => row.end && row.isReading);
  }

  /** The row of an index, if it has been read. */
  at(index) {
    return this.rows[index]?.end ? undefined : this.rows[index];
  }

  /** The index of a folder or key. */
  find({ folder, key }) {
    return this.rows.findIndex(one => one.folder === folder && one.key === key && !one.end);
  }

  /** Opens the folders around a key and reads up to it. Resolves to its index, to -1 if it does not exist, and to null if it is too far down. */
  async locate(key) {
    const holds = row => row.end ? row.from <= key && (row.end === '\0' || key < row.end) : row.folder && !row.isOpen && key.startsWith(row.folder);
    for (const most = this.rows.length + locatedMax; this.rows.length < most;) {
      const row = this.rows.find(holds);
      if (!row || this.refusal || this.#stop.signal.aborted) return this.find({ key });
      await (row.end ? this.read(row, 2000) : this.toggle(row));
    }
    return null;
  }

  /** Opens or closes a folder. */
  async toggle(row) {
    const at = this.rows.indexOf(row);
    row.isOpen = !row.isOpen;
    if (row.isOpen) {
      this.opened.add(row.folder);
      const rest = this.#rest(row.folder, row.folder, row.depth + 1);
      this.rows.splice(at + 1, 0, rest);
      await this.read(rest);
    } else {
      this.opened.delete(row.folder);
      let end = at + 1;
      while (end < this.rows.length && this.rows[end].depth > row.depth) end++;
      this.rows.splice(at + 1, end - at - 1);
      this.changed();
    }
  }

  /** Reads what a visible part of the rows lacks. */
  see(first, last) {
    for (let i = first; i < Math.min(last + 20, this.rows.length); i++) {
      const row = this.rows[i];
      if (row.end) this.read(row);
      else if (row.folder && row.count === undefined) this.#countKeys(row);
    }
  }

  /** Reads the keys that a row stands for, some at least. */
  read(row, wanted = this.text ? 1 : 200) {
    if (!row.isReading) row.reading = this.#read(row, wanted);
    return row.reading;
  }

  async #read(row, wanted) {
    row.isReading = true;
    try {
      const found = [];
      let limit = this.text && !this.searchesValues ? pageMax : 100;
      do {
        const page = await readableRange(row.from, { end: row.end, limit, keys_only: !this.searchesValues, revision: this.revision, signal: this.#stop.signal });
        this.revision ||= page.revision;
        if (row.from === this.prefix) this.count = page.count;
        this.isLoaded = true;
        this.scanned += page.records.length;
        const before = found.length;
        for (const record of page.records) this.#take(record, row, found);
        // Folders are skipped as a whole. The more of them a page had, the more the next one may have.
        if (this.separator) limit = Math.max(16, Math.min(1000, 2 * (found.length - before)));
        if (this.searchesValues) limit = Math.ceil(Math.min(pageMax, limit * bytesWanted / page.records.reduce((sum, record) => sum + record.value.length, 1), limit * 4));
        const last = found.at(-1);
        const lastKey = page.records.at(-1)?.key;
        row.from = page.more ? (last?.folder && lastKey.startsWith(last.folder) ? endOfPrefix(last.folder) : lastKey + '\0') : '';
        if (row.from === '\0' || (row.from && row.end !== '\0' && row.from >= row.end)) row.from = '';
        if (this.text) this.changed();
      } while (row.from && found.length < wanted);
      const at = this.rows.indexOf(row);
      if (at < 0) return;
      this.rows.splice(at, 1);
      const added = row.from ? [...found, { ...row, isReading: false }] : found;
      // An argument for each row would be too many for one call.
      if (at === this.rows.length) for (const one of added) this.rows.push(one);
      else this.rows.splice(at, 0, ...added);
      await Promise.all(found.filter(one => one.folder && this.opened.has(one.folder)).map(one => this.toggle(one)));
      this.changed();
    } catch (failure) {
      row.isReading = false;
      if (!this.#stop.signal.aborted) this.failed(failure);
    }
  }

  #rest(from, prefix, depth) {
    return { from, end: endOfPrefix(prefix), prefix, depth };
  }

  #take({ key, value, revision, version, lease }, { prefix, depth }, found) {
    if (this.text) {
      const match = show(key).toLowerCase().includes(this.text) ? '' : this.searchesValues ? this.#matchIn(key, value) : null;
      if (match === null) return;
      this.matches++;
      found.push({ key, name: key, depth, revision, version, lease, found: match });
      return;
    }

    const name = key.slice(prefix.length);
    // A separator at the very beginning belongs to the first part.
    const at = name.indexOf(this.separator, 1);
    if (at < 0) {
      found.push({ key, name, depth, revision, version, lease });
      return;
    }
    const folder = key.slice(0, prefix.length + at + this.separator.length);
    if (found.at(-1)?.folder !== folder) found.push({ folder, name: name.slice(0, at + this.separator.length), depth, isOpen: false, count: undefined });
  }

  /** The part of a value with the text; null if it does not contain it. Values that are no text, such as objects of Kubernetes, may have texts in them. */
  #matchIn(key, value) {
    const text = decode(value) ?? value;
    const at = text.toLowerCase().indexOf(this.text);
    if (at >= 0 && isSecret(key, value)) return 'in a Secret';
    return at < 0 ? null : `${at > 12 ? '…' : ''}${text.slice(Math.max(0, at - 12), at + 80)}`.replace(/\s+/g, ' ');
  }

  /** Counts the keys of folders that are visible, three at a time. */
  #countKeys(row) {
    row.count = null;
    this.#counting.push(row);
    if (this.#counters < 3) this.#count();
  }

  async #count() {
    this.#counters++;
    try {
      for (let row = this.#counting.pop(); row; row = this.#counting.pop()) {
        row.count = (await readableRange(row.folder, { end: endOfPrefix(row.folder), count_only: true, revision: this.revision, signal: this.#stop.signal })).count;
        this.changed();
      }
    } catch {
      // The number stays away; whatever is wrong shows when the folder is opened.
    } finally {
      this.#counters--;
    }
  }
}
