import { codes, read, record as toRecord, stream } from './api.js';
import { number, size } from './bytes.js';
import { attempt, button, h, tellProblem } from './dom.js';
import { showChanges } from './diff.js';
import { copyOf, formsOf } from './values.js';

const shownMax = 2000;

/** What a value is compared as. */
const textOf = record => record?.value ? copyOf(record.value, formsOf(record.value).find(([name]) => name !== 'image')[0]) : '';

/**
 * All changes of a key that are not compacted, the newest first, each with what it changed. etcd has no request for them, but a watcher that starts in the
 * past is told of them; new ones appear by themselves.
 */
export class KeyHistory {
  #key;
  #changes = [];
  #taken = -1;
  #from = 1;
  #stop = new AbortController();
  #connection;
  #versions = h('ol', { class: 'versions', role: 'listbox', 'aria-label': 'Revisions', tabindex: '0' });
  #change = h('div', { class: 'scroll' });
  #compared = [];
  /** The last change that is on the screen. */
  #newest;
  #isWaiting = false;

  constructor(key, { atRevision, restore }) {
    this.#key = key;
    this.atRevision = atRevision;
    this.restore = restore;
    this.element = h('div', { class: 'history' }, this.#versions, this.#change);
    this.#versions.addEventListener('keydown', event => {
      const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
      if (!by) return;
      event.preventDefault();
      event.stopPropagation();
      this.#take(Math.max(0, Math.min(this.#changes.length - 1, this.#taken + by)));
    });
    this.#change.replaceChildren(h('p', { class: 'empty' }, 'Reading…'));
    // A browser has six connections to an address for all its tabs together, so a tab that nobody looks at gives its own back.
    document.addEventListener('visibilitychange', () => document.hidden ? this.#connection.abort() : this.#connect(), { signal: this.#stop.signal });
    this.#connect();
    this.#paintSoon();
  }

  stop() {
    this.#stop.abort();
  }

  #connect() {
    this.#connection = new AbortController();
    const signal = AbortSignal.any([this.#stop.signal, this.#connection.signal]);
    this.#follow(signal).catch(failure => {
      if (signal.aborted) return;
      // The connection has broken, or the member has stopped.
      if (failure instanceof TypeError || failure.code === codes.unavailable) setTimeout(() => signal.aborted || this.#connect(), 1000);
      else tellProblem(failure);
    });
  }

  async #follow(signal) {
    while (!signal.aborted) {
      // The notices of progress let "tenetctl console" notice that the browser has gone.
      const create_request = { key: btoa(this.#key), start_revision: String(this.#from), progress_notify: true };
      for await (const answer of stream('watch', { create_request }, signal)) {
        if (answer.canceled) {
          if (!answer.compact_revision) throw new Error(answer.cancel_reason || 'The history ended.');
          this.#from = Number(answer.compact_revision);
          // Of what was before, only the value of that time is left.
          const oldest = await read(this.#key, this.#from, signal);
          this.#changes = oldest && oldest.revision < this.#from ? [{ ...oldest, isOldest: true }] : [];
          break;
        }
        for (const { type, kv } of answer.events ?? []) {
          const change = { ...toRecord(kv), isDeleted: type === 'DELETE' };
          this.#from = change.revision + 1;
          this.#changes.unshift(change);
          if (this.#taken > 0) this.#taken++;
        }
        this.#changes.length = Math.min(this.#changes.length, shownMax);
        this.#paintSoon();
      }
    }
  }

  #paintSoon() {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    setTimeout(() => {
      this.#isWaiting = false;
      // A click on a row that is replaced meanwhile would be lost.
      if (this.#versions.querySelector(':active')) this.#paintSoon();
      else if (!this.#stop.signal.aborted) this.#take(Math.max(0, this.#taken));
    }, 150);
  }

  #take(index) {
    this.#taken = index;
    this.#newest = this.#changes[0];
    this.#versions.replaceChildren(...this.#changes.map((change, i) => h('li', { role: 'option', 'aria-selected': String(i === index), click: () => this.#take(this.#changes.indexOf(change)) },
      h('strong', {}, `Revision ${number(change.revision)}`), h('span', {}, change.isDeleted ? 'deleted' : change.version === 1 ? 'created' : `version ${number(change.version)}`),
      h('small', {}, change.isDeleted ? '' : size(change.value.length)))));
    this.#versions.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' });
    const change = this.#changes[index];
    if (!change) {
      this.#change.replaceChildren(h('p', { class: 'empty' }, 'No change of this key is left: its history was compacted, or it never existed.'));
      return;
    }
    const before = this.#changes[index + 1];
    // A new change elsewhere in the list must not take away a button that somebody is about to press.
    if (this.#compared[0] === before && this.#compared[1] === change) return;
    this.#compared = [before, change];
    this.#change.replaceChildren(
      h('div', { class: 'bar small' },
        h('span', { class: 'hint' }, change.isOldest ? 'The oldest value that is left' : change.isDeleted ? 'Deleted' : before ? `Since revision ${number(before.revision)}` : 'The first value'),
        h('span', { class: 'grow' }),
        button(() => this.atRevision(change.revision), { text: 'All keys at this revision', icon: 'clock' }),
        this.restore && !change.isDeleted && index > 0 && button(attempt(() => this.restore(change.value, this.#newest.isDeleted ? 0 : this.#newest.revision)), { text: 'Restore', icon: 'restore' })),
      this.#compare(before, change));
  }

  #compare(before, change) {
    const [old, now] = [textOf(before), textOf(change)];
    return old === now && before && before.value !== change.value
      ? h('p', { class: 'empty' }, 'The values differ only in white space, or after their first 256 kB.')
      : showChanges(old, now);
  }
}
