import { endOfPrefix } from './bytes.js';
import { readableRange } from './readable.js';

const pageMax = 1000;

/**
 * All keys with a prefix in their order, as of one revision. Only the parts that somebody looks at are read. etcd has no request for the key at an index, but it
 * counts the keys of a range, so a bisection finds it.
 */
export class KeyList {
  revision = 0;
  length = 0;
  separator = '';
  isLoaded = false;
  #rows = new Map();
  /** What is known of the order, sorted: { index, key } says that `index` keys come before `key`. */
  #marks = [];
  #wanted = [0, 0];
  #isReading = false;
  #stop = new AbortController();

  constructor({ prefix = '', revision = 0, changed, failed }) {
    Object.assign(this, { prefix, revision, changed, failed });
  }

  get count() {
    return this.length;
  }

  async start() {
    try {
      const end = endOfPrefix(this.prefix);
      const page = await this.#range(this.prefix, end, 200);
      this.revision ||= page.revision;
      this.length = page.count;
      this.isLoaded = true;
      this.#marks = [{ index: 0, key: this.prefix }, { index: page.count, key: end }];
      this.#take(0, page.records);
      this.changed();
    } catch (failure) {
      this.#fail(failure);
    }
  }

  stop() {
    this.#stop.abort();
  }

  at(index) {
    return this.#rows.get(index);
  }

  /** The index of a key, if it has been read. */
  find({ key }) {
    for (const [index, row] of this.#rows) if (row.key === key) return index;
    return -1;
  }

  /** The index of a key, which need not have been read; -1 if it does not exist. */
  async locate(key) {
    const { count, records } = await this.#range(key, endOfPrefix(this.prefix), 1);
    return records[0]?.key === key ? this.length - count : -1;
  }

  /** Reads what a visible part of the list lacks. Whoever scrolls on meanwhile does not wait for it. */
  async see(first, last) {
    this.#wanted = [first, Math.min(last + 20, this.length)];
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      for (let index = this.#missing(); index >= 0; index = this.#missing()) {
        const from = await this.#near(index);
        // More below may be wanted next.
        this.#take(from.index, (await this.#range(from.key, endOfPrefix(this.prefix), Math.min(pageMax, index - from.index + 200))).records);
        this.changed();
      }
    } catch (failure) {
      this.#fail(failure);
    } finally {
      this.#isReading = false;
    }
  }

  #missing() {
    for (let index = this.#wanted[0]; index < this.#wanted[1]; index++) if (!this.#rows.has(index)) return index;
    return -1;
  }

  /** A mark so close before an index that one page reaches from there to it. */
  async #near(index) {
    for (;;) {
      const next = this.#marks.findIndex(mark => mark.index > index);
      const [before, after] = [this.#marks[next - 1], this.#marks[next]];
      const middle = index - before.index < pageMax - 200 ? null : between(before.key, after.key);
      if (middle === null) return before;
      const { count, records } = await this.#range(middle, after.key, 1);
      const at = after.index - count;
      // The first key after the middle says more than the middle itself, unless the index is before it.
      if (at > index) this.#marks.splice(next, at === after.index ? 1 : 0, { index: at, key: middle });
      else this.#marks.splice(next, 0, { index: at, key: records[0].key });
    }
  }

  #take(index, records) {
    records.forEach((record, i) => this.#rows.set(index + i, { ...record, name: record.key, depth: 0 }));
    const end = index + records.length;
    const next = this.#marks.findIndex(mark => mark.index >= end);
    if (records.length > 0 && this.#marks[next].index > end) this.#marks.splice(next, 0, { index: end, key: records.at(-1).key + '\0' });
  }

  #range(from, end, limit) {
    return readableRange(from, { end, limit, keys_only: true, revision: this.revision, signal: this.#stop.signal });
  }

  #fail(failure) {
    if (!this.#stop.signal.aborted) this.failed(failure);
  }
}

/** A key about half-way between two others; null if they are too close to each other. */
export function between(low, high) {
  const top = high === '\0' ? '\xff'.repeat(low.length + 1) : high;
  let same = 0;
  while (same < low.length && low[same] === top[same]) same++;
  // Six bytes fit into a number.
  const valueOf = key => Array.from({ length: 6 }, (_, i) => same + i < key.length ? key.charCodeAt(same + i) : 0).reduce((sum, byte) => sum * 256 + byte, 0);
  const middle = Math.floor((valueOf(low) + valueOf(top)) / 2);
  if (middle <= valueOf(low)) return null;
  return low.slice(0, same) + String.fromCharCode(...Array.from({ length: 6 }, (_, i) => Math.floor(middle / 256 ** (5 - i)) % 256)).replace(/\0+$/, '');
}
