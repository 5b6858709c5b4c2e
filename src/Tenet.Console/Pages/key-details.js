import { call, isUnchanged, put, range, read, remove, transact } from './api.js';
import { decode, encode, number, show, size, toArray } from './bytes.js';
import { ask, attempt, button, choice, copy, download, h, isInUse, menu, tell, tellProblem } from './dom.js';
import { showChanges } from './diff.js';
import { moveKey } from './key-actions.js';
import { KeyHistory } from './key-history.js';
import { mayWrite, mayWriteSome } from './rights.js';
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
  /** The text in the editor, if it has changed. */
  #draft = () => '';
  /** The key whose value is on the screen. */
  #shown = null;
  #body = h('div', { class: 'body' });

  /** `changed` hears of keys that were written, `closed` that the key should be closed, `atRevision` that somebody wants to see all keys as of a revision. */
  constructor({ changed, closed, atRevision }) {
    Object.assign(this, { changed, closed, atRevision });
    // Whoever writes goes on.
    addEventListener('signed-in', () => this.#editor || this.open(this.#key, this.#atRevision));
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

  /** Reads the key again if the store has changed since. */
  async hear(revision) {
    const isMissing = this.#record === undefined;
    if (this.#key === null || (!isMissing && (this.#atRevision || revision === this.heard))) return;
    try {
      const now = (await range(this.#key, { keys_only: true })).records[0]?.revision ?? 0;
      // What somebody is about to press stays.
      if (isInUse(this.element)) return;
      this.heard = revision;
      if (!isMissing && now === (this.#record?.revision ?? 0)) return;
      if (this.#editor) this.#warn();
      else if (this.#tab === 'value') await this.#read();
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
    if (this.#editor?.contains(event.target)) this.#stopEditing();
    return this.element.contains(event.target);
  }

  async #read() {
    const key = this.#key;
    const revision = this.#atRevision;
    try {
      const record = await read(key, revision);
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
    this.element.replaceChildren(
      h('header', {},
        h('div', { class: 'title' }, button(() => this.closed(), { icon: 'back', title: 'Back to the list', class: 'quiet only-narrow' }), h('h1', {}, show(key)),
          button(() => copy(show(key)), { icon: 'copy', title: 'Copy the key', class: 'quiet' })),
        record ? h('div', { class: 'facts' },
          fact('size', size(record.value.length)), fact('revision', number(record.revision), 'Revision of the last change'), fact('created', number(record.created), 'Revision at which the key was created'),
          fact('version', number(record.version), 'Number of writes since it was created'), record.lease && this.#leaseOf(record),
          this.#atRevision > 0 && h('span', { class: 'tag' }, `as of revision ${number(this.#atRevision)}`)) : h('div', { class: 'facts' }, '\u00a0'),
        h('div', { class: 'bar' }, tabs, h('span', { class: 'grow' }), record && this.#actions(record))),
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
      button(() => copy(copyOf(record.value, form() === 'image' ? 'hex' : form())), { icon: 'copy', text: 'Copy' }),
      isWritable && !this.#atRevision && button(() => this.#edit(), { icon: 'edit', text: 'Edit', title: 'Edit (e)' }),
      menu('More for this key', () => [
        { text: 'Save as a file', run: () => download(show(record.key).split('/').at(-1) || 'value', toArray(record.value)) },
        mayWriteSome() && { text: 'Copy to…', run: () => this.#move(record, false) },
        isWritable && { text: 'Move to…', run: () => this.#move(record, true) },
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
    const forms = formsOf(record.value);
    this.#form = this.#preferred.get(forms[0][0]) ?? forms[0][0];
    const value = h('div', { class: 'scroll' }, showValue(record.value, this.#form));
    const top = this.#shown === record.key ? this.#body.querySelector(':scope > .scroll')?.scrollTop : 0;
    this.#shown = record.key;
    this.#body.replaceChildren(h('div', { class: 'bar small', hidden: forms.length === 1 }, choice('Form of the value', forms, this.#form, form => {
      this.#form = form;
      this.#preferred.set(forms[0][0], form);
      value.replaceChildren(showValue(record.value, form));
    })), value);
    value.scrollTop = top ?? 0;
  }

  #edit() {
    if (this.#editor || this.#atRevision || !this.#record) return;
    this.#tab = 'value';
    this.#paint();
    const record = this.#record;
    const text = decode(record.value);
    if (text === null) {
      tell('This value is no text. Import a JSON file that has it as "base64:…", or write it with a program.', undefined, { isProblem: true });
      return;
    }
    // JSON is edited as it is shown, and saved as it is written then.
    const shown = this.#form === 'json' ? copyOf(record.value, 'json') : text;
    const area = h('textarea', { class: 'editor', spellcheck: 'false', 'aria-label': 'New value', value: shown });
    // The browser makes all ends of lines the same.
    const end = shown.includes('\r\n') ? '\r\n' : '\n';
    const written = () => area.value.replaceAll('\n', end);
    const before = written();
    this.#draft = () => written() === before ? '' : written();
    const editor = h('div', { class: 'editing' },
      h('div', { class: 'notice', hidden: before === shown }, 'The lines of this value end in different ways. Saving makes them all end in the same way.'),
      h('div', { class: 'bar' }, h('span', { class: 'hint' }, h('kbd', {}, 'Ctrl Enter'), ' saves, ', h('kbd', {}, 'Esc'), ' cancels'), h('span', { class: 'grow' }),
        button(() => this.#stopEditing(), { text: 'Cancel' }), button(() => save(), { text: 'Save', class: 'primary' })), area);
    this.#editor = editor;
    let isSaving = false;
    const save = attempt(async () => {
      if (isSaving) return;
      isSaving = true;
      try {
        if (this.#form === 'json') JSON.parse(area.value);
        const value = encode(written());
        const revision = await transact([isUnchanged(record.key, record.revision)], [put(record.key, value, { ignore_lease: true })]);
        if (revision) tell('Saved', { text: 'Undo', run: () => this.#restore(record.key, record.value, revision) });
        else if (!await this.#settle(record.key, value)) return;
        // Another key may have been opened meanwhile.
        if (this.#editor === editor) {
          this.#editor = null;
          await this.#read();
        }
        this.changed();
      } finally {
        isSaving = false;
      }
    });
    area.addEventListener('keydown', event => {
      if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) save();
    });
    this.#body.replaceChildren(this.#editor);
    area.focus();
    area.setSelectionRange(0, 0);
  }

  /** Whoever leaves the editor by mistake can still have the text. */
  #leaveEditor() {
    const text = this.#editor && this.#draft();
    this.#editor = null;
    if (text) tell(`${show(this.#key)} was not saved`, { text: 'Copy my text', run: () => copy(text) });
  }

  #stopEditing() {
    this.#leaveEditor();
    this.#paint();
    this.#read();
  }

  #warn() {
    const notice = this.#editor.querySelector('.notice');
    notice.hidden = false;
    notice.textContent = 'Somebody has changed this key since you began. Save shows you both values.';
  }

  /** Somebody else was faster: shows the difference, and lets the person decide. */
  async #settle(key, mine) {
    const theirs = await read(key);
    return ask({
      title: 'Somebody has changed this key meanwhile',
      isWide: true,
      body: [h('p', {}, theirs ? 'What your value would change in theirs:' : 'The key has been deleted. Saving creates it again.'), theirs && showChanges(decode(theirs.value) ?? '', decode(mine))].filter(Boolean),
      yes: 'Save mine',
      submit: async () => {
        if (!await transact([isUnchanged(key, theirs?.revision ?? 0)], [put(key, mine, theirs ? { ignore_lease: true } : {})])) throw new Error('The key has changed again. Close this and save once more.');
        return true;
      },
    });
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
    if (await moveKey(record, isMoved) !== undefined) this.changed();
  }
}
