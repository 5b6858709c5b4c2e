import { codes, read, record, stream } from './api.js';
import { codeOf, isCompacted, messageOf } from './key-scope.js';

/** @typedef {import('./readable.js').Stored & { isDeleted?: boolean, isOldest?: boolean }} Version `isOldest`: what came before it is compacted. */

export const versionsMax = 2000;

const walkedAtOnce = 25;

// A watch that says nothing for so long is held back on its way.
const silenceMax = 3000;

/**
 * The changes of a key, the newest first. They come from two sources. Plain reads walk back to the key's creation, and pass any proxy. A watch from the
 * first revision also tells of deletions, of what was before them and of new changes, but a proxy that buffers holds it back.
 */
export class KeyVersions {
  #key;
  #changed;
  #stop = new AbortController();
  #connection = new AbortController();
  /** @type {Version[]} */
  #walked = [];
  /** @type {Version[]} */
  #watched = [];
  #from = 1;
  #isWalking = false;
  #hasWalked = false;
  #isHeard = false;
  /** Whether the watch has had the time to tell of the past. */
  #hasWaited = false;
  /** The revision before which the history is compacted, if the watch has told it. */
  compactedAt = 0;
  /** Why the last read or watch failed. */
  problem = '';

  /**
   * @param {string} key
   * @param {() => void} changed
   */
  constructor(key, changed) {
    this.#key = key;
    this.#changed = changed;
    // A browser has six connections to an address for all its tabs together, so a tab that nobody looks at gives its own back.
    document.addEventListener('visibilitychange', () => document.hidden ? this.#connection.abort() : this.#connect(), { signal: this.#stop.signal });
    this.#connect();
    this.#walk(0);
    setTimeout(() => {
      this.#hasWaited = true;
      changed();
    }, silenceMax);
  }

  /** @returns {void} */
  stop() {
    this.#stop.abort();
  }

  /** @returns {boolean} Whether the watch has told all that the reads found. */
  get #isWatched() {
    return this.#watched.length > 0 && this.#watched[0].revision >= (this.#walked[0]?.revision ?? 0);
  }

  /** @returns {Version[]} */
  get all() {
    return this.#isWatched ? this.#watched : this.#walked;
  }

  /** @returns {'reading' | 'partial' | 'whole'} It is partial if the watch does not get through. */
  get state() {
    if (this.#isWatched) return 'whole';
    if (!this.#hasWaited || !this.#hasWalked) return 'reading';
    return this.#isHeard && this.#walked.length === 0 ? 'whole' : 'partial';
  }

  /** @returns {boolean} Whether `readOlder` would find more. */
  get hasOlder() {
    const oldest = this.#walked.at(-1);
    return !this.#isWatched && oldest !== undefined && oldest.version > 1 && !oldest.isOldest && this.#walked.length < versionsMax;
  }

  /** @returns {Promise<void>} */
  readOlder() {
    return this.#walk((this.#walked.at(-1)?.revision ?? 1) - 1);
  }

  /** @returns {Promise<void>} Without a watch, new changes have to be asked for. */
  async refresh() {
    if (this.state === 'partial') await this.#walk(0);
  }

  /**
   * @param {number} start The revision to read first. At 0, the present, the list begins anew if the key has changed.
   * @returns {Promise<void>}
   */
  async #walk(start) {
    if (this.#isWalking) return;
    this.#isWalking = true;
    const found = start ? [...this.#walked] : [];
    try {
      for (let i = 0, revision = start; i < walkedAtOnce; i++) {
        /** @type {Version | null} */
        const version = await read(this.#key, revision, this.#stop.signal);
        if (revision === 0 && version?.revision === this.#walked[0]?.revision) break;
        this.#walked = found;
        if (version) found.push(version);
        if (!version || version.version === 1 || this.#isWatched) break;
        revision = version.revision - 1;
        this.#changed();
      }
    } catch (failure) {
      if (isCompacted(failure)) found[found.length - 1].isOldest = true;
      else this.problem = messageOf(failure);
    }
    this.#isWalking = false;
    this.#hasWalked = true;
    this.#changed();
  }

  /** @returns {void} */
  #connect() {
    this.#connection.abort();
    this.#connection = new AbortController();
    const signal = AbortSignal.any([this.#stop.signal, this.#connection.signal]);
    const again = () => setTimeout(() => signal.aborted || this.#connect(), 1000);
    this.#follow(signal).then(again, failure => {
      // The connection has broken, or the member has stopped.
      if (failure instanceof TypeError || codeOf(failure) === codes.unavailable) again();
      else if (!signal.aborted) this.problem = messageOf(failure);
      this.#changed();
    });
  }

  /**
   * @param {AbortSignal} signal
   * @returns {Promise<void>} It ends with the stream.
   */
  async #follow(signal) {
    // The notices of progress let "tenetctl console" notice that the browser has gone.
    const request = { create_request: { key: btoa(this.#key), start_revision: String(this.#from), progress_notify: true } };
    for await (const answer of stream('watch', request, signal)) {
      if (answer.canceled && !answer.compact_revision) throw new Error(answer.cancel_reason || 'The member has ended the watch.');
      if (answer.canceled) {
        await this.#beginAt(Number(answer.compact_revision), signal);
        this.#connect();
        return;
      }
      for (const { type, kv } of answer.events ?? []) {
        this.#watched.unshift({ ...record(kv), isDeleted: type === 'DELETE' });
        this.#from = this.#watched[0].revision + 1;
      }
      this.#watched.length = Math.min(this.#watched.length, versionsMax);
      this.#isHeard = true;
      this.problem = '';
      this.#changed();
    }
  }

  /**
   * Of what was before a compaction, only the value of that time is left.
   * @param {number} revision
   * @param {AbortSignal} signal
   * @returns {Promise<void>}
   */
  async #beginAt(revision, signal) {
    const oldest = await read(this.#key, revision, signal);
    this.#from = revision;
    this.compactedAt = revision;
    this.#watched = oldest && oldest.revision < revision ? [{ ...oldest, isOldest: true }] : [];
  }
}
