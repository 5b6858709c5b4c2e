import { call, isUnchanged, put, range, read, remove, transact } from './api.js';
import { decode, number, show, size, toArray } from './bytes.js';
import { attempt, button, choice, copy, download, h, isInUse, menu, tell, tellProblem } from './dom.js';
import { moveKey } from './key-actions.js';
import { editValue } from './key-editing.js';
import { KeyHistory } from './key-history.js';
import { rollBackScope } from './key-rollback.js';
import { isCompacted } from './key-scope.js';
import { linkToHistory, linkToKey } from './links.js';
import { mayWrite, mayWriteSome } from './rights.js';
import { timeOfRevision } from './times.js';
import { quietly, readState } from './undo-calls.js';
import { copyOf, formsOf, showValue } from './values.js';

/** The key that is open: its value, its history, and what can be done with it. */
export class KeyDetails {
  element = h('article', { class: 'details', 'aria-label': 'Open key' });
  #key = null;
  #record = null;
  #atRevision = 0;
  #form = '';
  /** The form that was last chosen for values of a kind, which is the form that fits them best. */
  #preferred = new Map();
  #tab = 'value';
  #history = null;
  #editor = null;
  /** The key whose value is on the screen. */
  #shown = null;
  #body = h('div', { class: 'body' });

  /** `changed` hears of keys that were written, `closed` that the key should be closed, `atRevision` that somebody wants to see all keys as of a revision. */
  constructor({ changed, closed, atRevision }) {
    Object.assign(this, { changed, closed, atRevision });
    // Whoever writes goes on.
    addEventListener('signed-in', () => this.#editor || this.open(this.#key, this.#atRevision));
    addEventListener('keys-changed', () => this.hear(-1));
    this.#paint();
  }

  /** Shows a key as it is, or as it was at a revision. */
  async open(key, revision = 0) {
    this.#history?.stop();
    this.#history = null;
    this.#leaveEditor();
    this.#key = key;
    this.#atRevision = revision;
    this.#record = undefined;
    if (key === null) this.#paint();
    else await this.#read();
  }

  /** Reads the key again if the store has changed since. The revision is -1 if it is not known. */
  async hear(revision) {
    const isMissing = this.#record === undefined;
    if (this.#key === null || (!isMissing && (this.#atRevision || (revision > 0 && revision === this.heard)))) return;
    try {
      const now = (await range(this.#key, { keys_only: true })).records[0]?.revision ?? 0;
      // What somebody is about to press stays.
      if (isInUse(this.element)) return;
      this.heard = revision;
      if (!isMissing && now === (this.#record?.revision ?? 0)) return;
      if (this.#editor) this.#editor.warn();
      else await Promise.all([this.#history?.refresh(), this.#read()]);
    } catch {
      // The next look tells it again.
    }
  }

  press(event) {
    if (this.#key === null) return false;
    switch (event.key) {
      case 'Escape': this.#editor ? this.#stopEditing() : this.closed(); return true;
      case 'h': this.#turnTo(this.#tab === 'value' ? 'history' : 'value'); return true;
      case 'e': if (this.#record && mayWrite(this.#key)) this.#edit(); return true;
      case 'Delete': if (this.#record && mayWrite(this.#key)) this.#delete(); return true;
      default: return false;
    }
  }

  leaveField(event) {
    if (this.#editor?.element.contains(event.target)) this.#stopEditing();
    return this.element.contains(event.target);
  }

  async #read() {
    const key = this.#key;
    const revision = this.#atRevision;
    try {
      const record = await read(key, revision).catch(async failure => {
        if (!isCompacted(failure)) throw failure;
        return (await readState({ prefixes: [], keys: [key] }, revision, quietly))[0] ?? null;
      });
      if (key !== this.#key || revision !== this.#atRevision || this.#editor) return;
      const isSame = this.#record !== undefined && record?.revision === this.#record?.revision;
      this.#record = record;
      // A button that is pressed in this moment stays.
      if (!isSame) this.#paint();
    } catch (failure) {
      if (key === this.#key && this.#record === undefined) {
        this.#paint();
        this.#body.replaceChildren(h('p', { class: 'empty' }, failure.message));
      }
      tellProblem(failure);
    }
  }

  #paint() {
    const key = this.#key;
    const record = this.#record;
    if (key === null) {
      this.element.replaceChildren(h('div', { class: 'nothing' }, h('p', {}, 'Choose a key to see its value and history.'), h('p', {}, 'Press ', h('kbd', {}, '?'), ' for the keyboard shortcuts.')));
      return;
    }
    const tabs = h('div', { class: 'tabs', role: 'tablist' }, [['value', 'Value'], ['history', 'History']].map(([name, title]) =>
      h('button', { type: 'button', role: 'tab', 'aria-selected': String(this.#tab === name), click: () => this.#turnTo(name) }, title)));
    const fact = (name, value, title = undefined) => h('span', { class: 'fact', title }, h('span', {}, name), ' ', value);
    const dated = revision => h('b', {}, number(revision), timeOfRevision(revision));
    const authors = h('a', { href: linkToHistory({ prefix: show(key), exact: '1' }) }, 'Who changed it?');
    this.element.replaceChildren(
      h('header', {},
        h('div', { class: 'title' }, button(() => this.closed(), { icon: 'back', title: 'Back to the list', class: 'quiet only-narrow' }), h('h1', {}, show(key)),
          button(() => copy(show(key)), { icon: 'copy', title: 'Copy the key', class: 'quiet' })),
        record ? h('div', { class: 'facts' },
          fact('size', size(record.value.length)), fact('revision', dated(record.revision), 'Revision of the last change'), fact('created', dated(record.created), 'Revision at which the key was created'),
          fact('version', number(record.version), 'Number of writes since it was created'), record.lease !== '' && this.#leaseOf(record),
          this.#atRevision > 0 && h('span', { class: 'tag' }, `as of revision ${number(this.#atRevision)}`), authors) : h('div', { class: 'facts' }, authors),
        h('div', { class: 'bar' }, tabs, h('span', { class: 'grow' }),
          record ? this.#actions(record) : record === null && mayWrite(key) && button(() => this.#rollBack(), { icon: 'restore', text: 'Roll back…' }))),
      this.#body);
    if (this.#tab === 'history') this.#showHistory();
    else this.#showValue();
  }

  #leaseOf(record) {
    const left = h('span', {}, '…');
    call('lease/timetolive', { ID: record.lease }).then(answer => { left.textContent = `${answer.TTL ?? 0} s left`; }, () => { left.textContent = BigInt(record.lease).toString(16); });
    return h('span', { class: 'fact', title: `Lease ${BigInt(record.lease).toString(16)}` }, h('span', {}, 'lease'), ' ', left);
  }

  #actions(record) {
    const form = () => this.#form;
    const isWritable = mayWrite(record.key);
    return [
      button(() => copy(copyOf(record.key, record.value, form() === 'image' ? 'hex' : form())), { icon: 'copy', text: 'Copy', class: 'for-stored' }),
      isWritable && !this.#atRevision && button(() => this.#edit(), { icon: 'edit', text: 'Edit', title: 'Edit (e)', class: 'for-stored' }),
      menu('More for this key', () => [
        { text: 'Save as a file', run: () => download(show(record.key).split('/').at(-1) || 'value', toArray(record.value)) },
        mayWriteSome() && { text: 'Copy to…', run: () => this.#move(record, false) },
        isWritable && { text: 'Move to…', run: () => this.#move(record, true) },
        isWritable && { text: 'Roll back…', run: () => this.#rollBack() },
        isWritable && { text: 'Delete', isDangerous: true, run: () => this.#delete() },
      ]),
    ];
  }

  #turnTo(tab) {
    this.#tab = tab;
    this.#leaveEditor();
    this.#history?.stop();
    this.#history = null;
    this.#paint();
    if (tab === 'value') this.#read();
  }

  #showHistory() {
    if (this.#history) return;
    const key = this.#key;
    this.#history = new KeyHistory(key, { atRevision: this.atRevision, restore: mayWrite(key) && ((value, revision) => this.#restore(key, value, revision)) });
    this.#body.replaceChildren(this.#history.element);
  }

  #showValue() {
    const record = this.#record;
    if (!record) {
      this.#body.replaceChildren(h('p', { class: 'empty' }, record === undefined ? 'Reading…' : this.#atRevision ? `The key did not exist at revision ${number(this.#atRevision)}.` : 'This key does not exist. Its history may show what it was.'));
      return;
    }
    const forms = formsOf(record.key, record.value);
    this.#form = (forms.find(([form]) => form === this.#preferred.get(forms[0][0])) ?? forms[0])[0];
    const value = h('div', { class: 'scroll' }, showValue(record.key, record.value, this.#form));
    const top = this.#shown === record.key ? this.#body.querySelector(':scope > .scroll')?.scrollTop : 0;
    this.#shown = record.key;
    this.#body.replaceChildren(h('div', { class: 'bar small', hidden: forms.length === 1 }, choice('Form of the value', forms, this.#form, form => {
      this.#form = form;
      this.#preferred.set(forms[0][0], form);
      value.replaceChildren(showValue(record.key, record.value, form));
    })), value);
    value.scrollTop = top ?? 0;
  }

  #edit = attempt(async () => {
    if (this.#editor || this.#atRevision || !this.#record) return;
    this.#turnTo('value');
    const record = this.#record;
    if (decode(record.value) === null) throw new Error('This value is no text. Export it, change the file and import that, or write the value with a program.');
    const editor = await editValue(record, {
      isJson: this.#form !== 'text' && formsOf(record.key, record.value).some(([name]) => name === 'json'),
      left: () => this.#stopEditing(),
      saved: async revision => {
        tell('Saved', revision ? { text: 'Undo', run: () => this.#restore(record.key, record.value, revision) } : undefined);
        // Another key may have been opened meanwhile.
        if (this.#editor === editor) {
          this.#editor = null;
          await this.#read();
        }
        this.changed();
      },
    });
    // The editor's code takes a moment to load.
    if (this.#editor || this.#key !== record.key || this.#tab !== 'value') return;
    this.#editor = editor;
    this.#body.replaceChildren(editor.element);
    editor.focus();
  });

  /** Whoever leaves the editor by mistake can still have the text. */
  #leaveEditor() {
    const text = this.#editor?.draft();
    this.#editor = null;
    if (text) tell(`${show(this.#key)} was not saved`, { text: 'Copy my text', run: () => copy(text) });
  }

  #stopEditing() {
    this.#leaveEditor();
    this.#paint();
    this.#read();
  }

  #rollBack() {
    return rollBackScope({ prefixes: [], keys: [this.#key] }, this.#atRevision ? String(this.#atRevision) : '');
  }

  /** Writes an old value again if the key still is as somebody saw it: with its last change at a revision, or 0 if it did not exist. */
  async #restore(key, value, revision) {
    if (!await transact([isUnchanged(key, revision)], [put(key, value, revision ? { ignore_lease: true } : {})])) throw new Error(`Somebody has changed ${show(key)} since. Nothing was restored.`);
    tell('Restored');
    if (key === this.#key) await this.#read();
    this.changed();
  }

  #delete = attempt(async () => {
    const record = this.#record;
    if (!record) return;
    if (!await transact([isUnchanged(record.key, record.revision)], [remove(record.key)])) throw new Error('Somebody has changed this key. Look at it again before you delete it.');
    if (this.#key === record.key) this.closed();
    this.changed();
    tell(`Deleted ${show(record.key)}`, {
      text: 'Undo',
      run: async () => {
        if (!await transact([isUnchanged(record.key, 0)], [put(record.key, record.value, record.lease ? { lease: record.lease } : {})])) throw new Error('The key exists again; it was left as it is.');
        this.changed();
      },
    });
  });

  async #move(record, isMoved) {
    const key = await moveKey(record, isMoved);
    if (key === undefined) return;
    this.changed();
    if (isMoved) location.hash = linkToKey(key);
  }
}
