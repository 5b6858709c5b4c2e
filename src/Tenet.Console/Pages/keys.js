import { codes, user } from './api.js';
import { encode, fromAddress, number, show, toAddress, typed } from './bytes.js';
import { attempt, button, h, icon, isInUse, menu, tellProblem } from './dom.js';
import { KeyDetails } from './key-details.js';
import { deletePrefix, exportPrefix, importKeys, newKey } from './key-actions.js';
import { KeyList } from './key-list.js';
import { KeyTree } from './key-tree.js';
import { mayWriteSome, only, readableParts } from './rights.js';
import { steps, VirtualList } from './virtual-list.js';

export const create = () => new KeysView();

class KeysView {
  #tree;
  #opened = new Set();
  #cursor = -1;
  #selected = null;
  /** The revision that the open key is shown at; 0 for now. */
  #seen = 0;
  #isPainting = false;
  #newest = 0;

  constructor() {
    const restart = () => this.#restart();
    this.#prefix = h('input', { type: 'search', placeholder: 'Prefix', 'aria-label': 'Prefix', spellcheck: 'false', autocapitalize: 'off', change: restart, input: () => this.#soon() });
    this.#text = h('input', { type: 'search', placeholder: 'Contains', 'aria-label': 'Keys that contain', spellcheck: 'false', autocapitalize: 'off', change: restart, input: () => this.#soon() });
    this.#separator = h('select', { 'aria-label': 'Separator of folders', title: 'What separates folders in the keys', change: restart },
      [['/', 'Folders by /'], [':', 'Folders by :'], ['.', 'Folders by .'], ['-', 'Folders by -'], ['', 'Plain list']].map(([value, text]) => h('option', { value }, text)));
    this.#where = h('select', { 'aria-label': 'Where to search', hidden: true, change: restart }, h('option', { value: '' }, 'In keys'), h('option', { value: 'values' }, 'In keys and values'));
    this.#revision = h('input', {
      class: 'revision', inputmode: 'numeric', pattern: '[0-9]*', placeholder: 'now', 'aria-label': 'Revision', title: 'Shows the keys as they were at a revision; empty for now', change: restart,
    });
    this.#status = h('span', { class: 'count', role: 'status' });
    this.#refresh = button(restart, { icon: 'refresh', title: 'Read again (r)', class: 'quiet' });
    this.#list = new VirtualList({
      rowHeight: 28, role: 'tree', 'aria-label': 'Keys',
      make: () => h('div', { role: 'treeitem', class: 'key-row' }),
      fill: (row, index) => this.#fill(row, index),
      chosen: row => this.#choose(row),
      seen: (first, last) => this.#tree?.see(first, last),
    });
    this.#list.element.addEventListener('focus', () => {
      if (this.#cursor < 0 && this.#list.element.matches(':focus-visible')) this.#move(Math.max(0, this.#tree.find({ key: this.#selected })));
    });
    this.#details = new KeyDetails({
      changed: restart,
      closed: () => { location.hash = 'keys'; },
      atRevision: revision => {
        this.#revision.value = revision;
        restart();
      },
    });
    this.element = h('section', { class: 'keys' },
      h('div', { class: 'browser' },
        h('div', { class: 'bar' }, h('label', { class: 'with-icon grow' }, icon('search'), this.#prefix), this.#text),
        h('div', { class: 'bar small' }, this.#separator, this.#where, h('label', { class: 'at' }, h('span', {}, 'at revision '), this.#revision), h('span', { class: 'grow' }), this.#refresh,
          only(mayWriteSome, button(() => this.#new(), { icon: 'plus', title: 'New key (n)', class: 'quiet' })),
          menu('More', () => [
            { text: 'Export as JSON…', run: () => exportPrefix(this.#place, 'json', this.#tree.revision) },
            { text: 'Export as YAML…', run: () => exportPrefix(this.#place, 'yaml', this.#tree.revision) },
            mayWriteSome() && { text: 'Import…', run: async () => await importKeys() && restart() },
            mayWriteSome() && { text: 'Delete all keys with a prefix…', isDangerous: true, run: async () => await deletePrefix(this.#place, restart) && restart() },
          ])),
        this.#list.element,
        h('div', { class: 'foot' }, this.#status)),
      this.#details.element);
    addEventListener('revision', event => this.#hear(event.detail));
    addEventListener('signed-in', restart);
    this.#restart();
  }

  #prefix;
  #text;
  #separator;
  #where;
  #revision;
  #status;
  #refresh;
  #list;
  #details;
  #typing;

  /** The revision that somebody wants to see; 0 for now. */
  get #at() {
    return Number(this.#revision.value) || 0;
  }

  /** The prefix that somebody works on: that of the open folder, or that of the list. */
  get #place() {
    const row = this.#tree.at(this.#cursor);
    return row?.folder ?? (row?.key && this.#tree.separator ? row.key.slice(0, row.key.length - row.name.length) : typed(this.#prefix.value));
  }

  show(rest) {
    const key = rest ? fromAddress(rest) : null;
    this.element.classList.toggle('has-key', key !== null);
    if (key === this.#selected) return;
    this.#selected = key;
    if (key !== null) this.#openFoldersOf(key);
    this.#details.open(key, this.#at);
    this.#paint();
  }

  /** Makes a key visible that was opened by its address. */
  #openFoldersOf(key) {
    const { separator } = this.#next;
    if (!separator || this.#next.find({ key }) >= 0) return;
    const before = this.#opened.size;
    for (let at = key.indexOf(separator, 1); at > 0; at = key.indexOf(separator, at + separator.length)) this.#opened.add(key.slice(0, at + separator.length));
    if (this.#opened.size > before) this.#restart();
  }

  press(event) {
    const row = this.#tree.at(this.#cursor);
    const isInDetails = this.#details.element.contains(event.target);
    if (steps[event.key] && !isInDetails) {
      this.#move(this.#cursor + steps[event.key]);
      return true;
    }

    // These are for the open key. If another one is marked, it is opened first.
    if (['Delete', 'e'].includes(event.key) && !isInDetails && row && row.key !== this.#selected) {
      if (row.key !== undefined) this.#choose(row);
      return true;
    }

    switch (event.key) {
      case '/': this.#prefix.select(); return true;
      case 'r': this.#restart(); return true;
      case 'n': if (mayWriteSome()) this.#new(); return true;
      case 'ArrowRight': if (row?.folder && !row.isOpen && !isInDetails) { this.#tree.toggle(row); return true; } return false;
      case 'ArrowLeft': if (isInDetails) return false; this.#leave(row); return true;
      case 'Enter': if (event.target !== this.#list.element && event.target !== document.body) return false; if (row) this.#choose(row); return true;
      default: return this.#details.press(event);
    }
  }

  leaveField(event) {
    if (!this.#details.leaveField(event)) this.#list.element.focus();
  }

  #soon() {
    clearTimeout(this.#typing);
    this.#typing = setTimeout(() => this.#restart(), 250);
  }

  /** Reads everything again. What is shown stays until the new rows are there. */
  #restart() {
    clearTimeout(this.#typing);
    const text = this.#text.value.trim();
    const settings = { prefix: typed(this.#prefix.value), separator: encode(this.#separator.value), text, searchesValues: this.#where.value !== '', revision: this.#at };
    // Whatever contains a text is listed without folders.
    this.#separator.hidden = text !== '';
    this.#where.hidden = text === '';
    const isRepeated = this.#next?.isToRepeat;
    const tree = new (settings.separator || text ? KeyTree : KeyList)({
      ...settings,
      opened: this.#opened,
      changed: () => this.#tree === tree && this.#paint(),
      failed: failure => {
        if (failure.code === codes.outOfRange && !settings.revision) {
          this.#restart();
          return;
        }
        const isPartial = failure.code === codes.denied && user;
        if (!isPartial && !isRepeated) tellProblem(failure);
        tree.isToRepeat = failure.code === codes.unavailable;
        tree.refusal = isPartial ? readableParts(user, from => { this.#prefix.value = show(from); this.#restart(); }) : [failure.message];
        if (this.#tree === tree) this.#tell();
      },
    });
    this.#next?.stop();
    this.#next = tree;
    const isSame = JSON.stringify(settings) === this.#settings;
    this.#settings = JSON.stringify(settings);
    if (settings.revision !== this.#seen) this.#details.open(this.#selected, settings.revision);
    this.#seen = settings.revision;
    const take = () => {
      if (this.#next !== tree || this.#tree === tree) return;
      const row = this.#tree?.at(this.#cursor);
      this.#tree?.stop();
      this.#tree = tree;
      this.#cursor = isSame && row ? tree.find(row) : -1;
      if (!isSame) this.#list.element.scrollTop = 0;
      this.#newest = Math.max(this.#newest, tree.revision);
      this.#paint();
    };
    if (!isSame) take();
    tree.start().then(() => tree.isToRepeat || take());
  }

  #next;
  #settings;

  /** Paints once for all changes of a moment. */
  #paint() {
    if (this.#isPainting) return;
    this.#isPainting = true;
    queueMicrotask(() => {
      this.#isPainting = false;
      this.#list.length = this.#tree.length;
      this.#tell();
    });
  }

  #tell() {
    if (isInUse(this.#status)) return;
    if (this.#tree.refusal) {
      this.#status.replaceChildren(...this.#tree.refusal);
      return;
    }

    const { text, scanned, count, matches, revision, length, isReading } = this.#tree;
    const behind = this.#at ? 0 : this.#newest - revision;
    const what = text ? `${number(matches)} of ${number(scanned)} keys${isReading ? ', searching' : ''}` : count === 1 ? '1 key' : `${number(count)} keys`;
    this.#status.replaceChildren(length === 0 && !text ? 'No keys' : what, revision ? ` at revision ${number(revision)}` : '',
      ...revision && behind > 0 ? [' · ', button(() => this.#restart(), { text: `${number(behind)} ${behind === 1 ? 'revision' : 'revisions'} behind, read again`, class: 'link' })] : []);
  }

  #hear(revision) {
    this.#newest = revision;
    // The member answers again.
    if (this.#next.isToRepeat) this.#restart();
    else this.#tell();
    if (!this.#at) this.#details.hear(revision);
  }

  #fill(element, index) {
    const row = this.#tree.at(index);
    if (!row) {
      element.className = 'key-row waiting';
      element.title = '';
      element.replaceChildren('…');
      return undefined;
    }
    const isFolder = row.folder !== undefined;
    element.className = 'key-row' + (isFolder ? ' is-folder' : '') + (row.key !== undefined && row.key === this.#selected ? ' selected' : '') + (index === this.#cursor ? ' cursor' : '');
    element.setAttribute('aria-level', row.depth + 1);
    element.setAttribute('aria-selected', String(row.key !== undefined && row.key === this.#selected));
    if (isFolder) element.setAttribute('aria-expanded', String(row.isOpen));
    else element.removeAttribute('aria-expanded');
    element.title = show(row.key ?? row.folder) + (row.lease ? '\nIs deleted when its lease ends' : '');
    const name = show(row.name) || '(empty)';
    const twisty = isFolder ? icon('chevron') : h('span', { class: 'leaf' });
    twisty.style.marginLeft = `${row.depth * 16}px`;
    element.replaceChildren(twisty, h('span', { class: 'name' }, name),
      row.found ? h('span', { class: 'found' }, row.found) : '',
      row.lease ? h('span', { class: 'leased' }, icon('clock')) : '',
      h('span', { class: 'note' }, isFolder ? (row.count ? number(row.count) : '') : `rev ${number(row.revision)}`));
    return row;
  }

  /** Opens a key, or opens or closes a folder. The list may have been read again since the row was pressed. */
  #choose(row) {
    this.#cursor = this.#tree.find(row);
    if (row.key !== undefined) location.hash = `keys/${toAddress(row.key)}`;
    else if (this.#cursor >= 0) this.#tree.toggle(this.#tree.at(this.#cursor));
    this.#list.refresh();
  }

  #move(to) {
    const last = this.#tree.length - 1;
    if (last < 0) return;
    this.#cursor = Math.max(0, Math.min(last, to));
    this.#list.reveal(this.#cursor);
    this.#list.refresh();
  }

  /** Closes a folder, or goes to the one around. */
  #leave(row) {
    if (!row) return;
    if (row.isOpen) {
      this.#tree.toggle(row);
      return;
    }
    for (let i = this.#cursor; i >= 0; i--) {
      if (this.#tree.at(i)?.depth < row.depth) {
        this.#move(i);
        return;
      }
    }
  }

  #new = attempt(async () => {
    const key = await newKey(this.#place);
    if (key === undefined) return;
    this.#restart();
    location.hash = `keys/${toAddress(key)}`;
  });
}
