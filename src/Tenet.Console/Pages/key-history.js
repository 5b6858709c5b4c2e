import { number, size } from './bytes.js';
import { attempt, button, h } from './dom.js';
import { KeyVersions, versionsMax } from './key-versions.js';
import { timeOfRevision } from './times.js';
import { showValueChanges } from './values.js';

/** All changes of a key that are not compacted, the newest first, each with what it changed. New ones appear by themselves. */
export class KeyHistory {
  #key;
  #source;
  #changes = [];
  /** The revision of the change that was chosen; 0 for the newest. */
  #taken = 0;
  #versions = h('ol', { class: 'versions', role: 'listbox', 'aria-label': 'Revisions', tabindex: '0' });
  #change = h('div', { class: 'scroll' });
  #note = h('span');
  #older = button(() => this.#source.readOlder(), { text: 'Read older versions', class: 'link' });
  #foot = h('p', { class: 'history-note', role: 'status', hidden: true }, this.#note, ' ', this.#older);
  #compared = '';
  #isWaiting = false;
  #isStopped = false;

  constructor(key, { atRevision, restore }) {
    this.atRevision = atRevision;
    this.restore = restore;
    this.element = h('div', { class: 'history' }, this.#versions, this.#change, this.#foot);
    this.#versions.addEventListener('keydown', event => {
      const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
      if (!by) return;
      event.preventDefault();
      event.stopPropagation();
      this.#take(Math.max(0, Math.min(this.#changes.length - 1, this.#index + by)));
    });
    this.#change.replaceChildren(h('p', { class: 'empty' }, 'Reading…'));
    this.#key = key;
    this.#source = new KeyVersions(key, () => this.#paintSoon());
  }

  stop() {
    this.#isStopped = true;
    this.#source.stop();
  }

  /** The key may have changed. */
  refresh() {
    return this.#source.refresh();
  }

  get #index() {
    return Math.max(0, this.#changes.findIndex(change => change.revision === this.#taken));
  }

  #paintSoon() {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    setTimeout(() => {
      this.#isWaiting = false;
      // A click on a row that is replaced meanwhile would be lost.
      if (this.#versions.querySelector(':active')) this.#paintSoon();
      else if (!this.#isStopped) this.#paint();
    }, 150);
  }

  #paint() {
    const { all, state, problem, hasOlder } = this.#source;
    const isSame = all.length === this.#changes.length && all.every((change, i) => change === this.#changes[i]);
    this.#changes = [...all];
    this.#note.textContent = problem ? `The history may be incomplete: ${problem}` : {
      reading: all.length > 0 ? 'Looking for earlier changes…' : '',
      partial: 'Deletions and what came before them are missing, because no watch gets through. A proxy in between must not buffer answers.',
      whole: all.length === versionsMax ? `These are the latest ${number(versionsMax)} changes.` : '',
    }[state];
    this.#older.hidden = !hasOlder;
    this.#foot.hidden = this.#note.textContent === '';
    if (all.length === 0) this.#showNone();
    else if (!isSame) this.#take(this.#index);
  }

  #showNone() {
    const { state, problem, compactedAt } = this.#source;
    this.#compared = '';
    this.#versions.replaceChildren();
    this.#change.replaceChildren(h('p', { class: 'empty' }, problem ? 'The history could not be read.' : {
      reading: 'Reading…',
      partial: 'The key does not exist now. Whether it did before is not known.',
      whole: `The member has reported no change of this key${compactedAt ? ` since revision ${number(compactedAt)}. What came before is compacted` : ''}.`,
    }[state]));
  }

  #take(index) {
    const change = this.#changes[index];
    if (!change) return;
    this.#taken = index === 0 ? 0 : change.revision;
    this.#versions.replaceChildren(...this.#changes.map((one, i) => h('li', { role: 'option', 'aria-selected': String(i === index), click: () => this.#take(i) },
      h('strong', {}, `Revision ${number(one.revision)}`), h('span', {}, one.isDeleted ? 'deleted' : one.version === 1 ? 'created' : `version ${number(one.version)}`),
      h('small', {}, one.isDeleted ? '' : size(one.value.length)), timeOfRevision(one.revision))));
    this.#versions.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' });
    const before = this.#changes[index + 1];
    // A new change elsewhere in the list must not take away a button that somebody is about to press.
    const compared = `${before?.revision} ${change.revision} ${change.isOldest} ${index > 0}`;
    if (this.#compared === compared) return;
    this.#compared = compared;
    const first = change.version === 1 ? 'The first value' : 'The oldest value that was read';
    const restore = () => this.restore(change.value, this.#changes[0].isDeleted ? 0 : this.#changes[0].revision);
    this.#change.replaceChildren(
      h('div', { class: 'bar small' },
        h('span', { class: 'hint' }, change.isOldest ? 'The oldest value that is left' : change.isDeleted ? 'Deleted' : before ? `Since revision ${number(before.revision)}` : first),
        h('span', { class: 'grow' }),
        button(() => this.atRevision(change.revision), { text: 'All keys at this revision', icon: 'clock' }),
        this.restore && !change.isDeleted && index > 0 && button(attempt(restore), { text: 'Restore', icon: 'restore' })),
      showValueChanges(this.#key, before?.isDeleted ? undefined : before?.value, change.isDeleted ? undefined : change.value));
  }
}
