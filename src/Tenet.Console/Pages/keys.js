import { codes, user } from './api.js';
import { holdArchived, isArchived } from './archived-keys.js';
import { encode, endOfPrefix, fromAddress, number, show, typed } from './bytes.js';
import { attempt, button, copy, h, icon, isInUse, menu, tell, tellProblem } from './dom.js';
import { KeyDetails } from './key-details.js';
import { newKey } from './key-actions.js';
import { PlaceBar, placeActions } from './key-place.js';
import { readLeasesOf } from './key-leases.js';
import { KeyList } from './key-list.js';
import { isCompacted, keysText, scopeOfPrefix } from './key-scope.js';
import { KeySelection } from './key-selection.js';
import { KeyTree } from './key-tree.js';
import { linkToKey, linkToPrefix, prefixOfLink } from './links.js';
import { mayReadAll } from './readable.js';
import { mayWriteSome, only, readableParts } from './rights.js';
import { timeOfRevision } from './times.js';
import { findPoint, readState } from './undo-calls.js';
import { steps, VirtualList } from './virtual-list.js';

/** A finger needs more height than a mouse. */
const rowHeight = matchMedia('(pointer: coarse)').matches ? 40 : 28;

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
  /** The revision that somebody wants to see; 0 for now. */
  #at = 0;
  #point;
  #restoring;
  #selection = new KeySelection();
  #placeBar = new PlaceBar(this.#selection, () => this.#paint());
  /** A key that a link has opened, until the list has moved to it. */
  #linked = null;

  constructor() {
    const restart = () => this.#restart();
    this.#prefix = h('input', { type: 'search', placeholder: 'Prefix', 'aria-label': 'Prefix', spellcheck: 'false', autocapitalize: 'off', change: restart, input: () => this.#soon() });
    this.#text = h('input', { type: 'search', placeholder: 'Contains', 'aria-label': 'Keys that contain', spellcheck: 'false', autocapitalize: 'off', change: restart, input: () => this.#soon() });
    this.#separator = h('select', { 'aria-label': 'Separator of folders', title: 'What separates folders in the keys', change: restart },
      [['/', 'Folders by /'], [':', 'Folders by :'], ['.', 'Folders by .'], ['-', 'Folders by -'], ['', 'Plain list']].map(([value, text]) => h('option', { value }, text)));
    this.#where = h('select', { 'aria-label': 'Where to search', hidden: true, change: restart }, h('option', { value: '' }, 'In keys'), h('option', { value: 'values' }, 'In keys and values'));
    this.#revision = h('input', {
      class: 'revision', placeholder: 'now', 'aria-label': 'As of', autocomplete: 'off', change: () => this.#travel(),
      title: 'Shows the keys as they were at a point, a revision or a time, such as 1234, 5m or 14:05; empty for now',
    });
    this.#status = h('span', { class: 'count', role: 'status' });
    this.#refresh = button(restart, { icon: 'refresh', title: 'Read again (r)', class: 'quiet' });
    this.#list = new VirtualList({
      rowHeight, role: 'tree', 'aria-label': 'Keys',
      make: () => h('div', { role: 'treeitem', class: 'key-row' }),
      fill: (row, index) => this.#fill(row, index),
      chosen: (row, event) => this.#click(row, event),
      seen: (first, last) => this.#see(first, last),
    });
    this.#list.element.style.setProperty('--row-height', `${rowHeight}px`);
    this.#list.element.addEventListener('focus', () => {
      if (this.#cursor < 0 && this.#list.element.matches(':focus-visible')) this.#move(Math.max(0, this.#tree.find({ key: this.#selected })));
    });
    this.#details = new KeyDetails({
      changed: restart,
      closed: () => { location.hash = 'keys'; },
      atRevision: revision => {
        this.#revision.value = revision;
        this.#travel();
      },
    });
    this.element = h('section', { class: 'keys' },
      h('div', { class: 'browser' },
        h('div', { class: 'bar' }, h('label', { class: 'with-icon grow' }, icon('search'), this.#prefix), this.#text),
        h('div', { class: 'bar small' }, this.#separator, this.#where, h('label', { class: 'at' }, h('span', {}, 'as of '), this.#revision), h('span', { class: 'grow' }), this.#refresh,
          only(mayWriteSome, button(() => this.#new(), { icon: 'plus', title: 'New key (n)', class: 'quiet' })),
          button(() => this.#turnSelection(), { icon: 'select', title: 'Select several (Space)', class: 'quiet' }),
          menu('More', () => placeActions(this.#context))),
        h('div', { class: 'list-area' }, this.#list.element, this.#blank),
        h('div', {}, this.#placeBar.element, h('div', { class: 'foot' }, this.#status))),
      this.#details.element);
    addEventListener('revision', event => this.#hear(event.detail));
    addEventListener('signed-in', () => {
      holdArchived(null);
      this.#linked = this.#selected;
      restart();
    });
    addEventListener('keys-changed', restart);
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

  #looking;
  /** Stands in the list while that has no rows. */
  #blank = h('p', { class: 'empty', hidden: true });

  /** Goes to the revision or time in the field. A time is looked up once, so that reading again shows the same. */
  async #travel() {
    const text = this.#revision.value;
    try {
      const { revision, point } = ['', '0', 'now'].includes(text.trim()) ? { revision: 0 } : await findPoint(text);
      if (text !== this.#revision.value) return;
      this.#at = revision;
      this.#point = point;
      this.#restart();
    } catch (failure) {
      tellProblem(failure);
      // The field must not name another time than the list shows.
      if (text === this.#revision.value) this.#revision.value = this.#at || '';
    }
  }

  /** What the actions on many keys start from. */
  get #context() {
    const text = this.#text.value.trim();
    const search = text ? { text, inValues: this.#where.value !== '' } : undefined;
    return { place: this.#place, revision: this.#at, search, renamed: to => this.#follow(to) };
  }

  /** Keeps a folder in sight that was renamed. */
  #follow(folder) {
    if (!folder.startsWith(typed(this.#prefix.value))) location.hash = linkToPrefix(folder);
  }

  /** The prefix that somebody works on: that of the open folder, or that of the list. */
  get #place() {
    const row = this.#tree.at(this.#cursor);
    return row?.folder ?? (row?.key && this.#tree.separator ? row.key.slice(0, row.key.length - row.name.length) : typed(this.#prefix.value));
  }

  show(rest) {
    const prefix = prefixOfLink(rest);
    if (prefix !== null) {
      this.#prefix.value = show(prefix);
      this.#text.value = '';
      this.#revision.value = '';
      this.#at = 0;
      this.#restart();
    }
    const key = rest && prefix === null ? fromAddress(rest) : null;
    this.element.classList.toggle('has-key', key !== null);
    if (key === this.#selected) return;
    this.#selected = key;
    // The list may need a while to reach the key. Until then no other row is marked, or Delete and "e" would go to that one.
    if (key !== null && this.#tree.at(this.#cursor)?.key !== key) this.#cursor = -1;
    this.#details.open(key, this.#at);
    this.#paint();
    this.#linked = key;
    if (key === null) return;
    if (this.#next === this.#tree && this.#tree.find({ key }) >= 0) {
      this.#reveal();
      return;
    }
    // The key is newer than the list, or the search hides it.
    if (!key.startsWith(typed(this.#prefix.value))) this.#prefix.value = '';
    this.#text.value = '';
    this.#restart();
  }

  /** Moves the list to the key that a link has opened. */
  async #reveal() {
    const [key, tree] = [this.#linked, this.#tree];
    if (key === null || !tree.isLoaded) return;
    const found = tree.find({ key });
    const index = found >= 0 || tree.text ? found : await tree.locate(key).catch(() => -1);
    if (key !== this.#linked || tree !== this.#next) return;
    if (index === null) {
      this.#prefix.value = show(key);
      this.#restart();
      return;
    }
    this.#linked = null;
    if (index < 0) return;
    this.#cursor = index;
    this.#list.length = tree.length;
    this.#list.centre(index);
    this.#paint();
  }

  press(event) {
    const row = this.#tree.at(this.#cursor);
    const isInDetails = this.#details.element.contains(event.target);
    if (steps[event.key] && !isInDetails) {
      this.#move(this.#cursor + steps[event.key]);
      return true;
    }

    if (event.key === ' ' && event.target === this.#list.element && row) {
      this.#selection.toggle(row);
      this.#paint();
      return true;
    }
    if (this.#selection.isOn && !isInDetails && ['Delete', 'Escape'].includes(event.key)) {
      if (event.key === 'Delete') this.#placeBar.deleteSelected();
      else this.#turnSelection();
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
    this.#restoring?.abort();
    this.#restoring = null;
    if (!isArchived(this.#at)) holdArchived(null);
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
        if (isCompacted(failure)) {
          if (tree === this.#next && !this.#restoring) this.#readArchive(tree, settings);
          return;
        }
        const isPartial = failure.code === codes.denied && user;
        const isPast = failure.code === codes.outOfRange;
        if (!isPartial && !isRepeated && !isPast) tellProblem(failure);
        tree.isToRepeat = failure.code === codes.unavailable;
        tree.refusal = isPartial ? readableParts(user, from => { this.#prefix.value = show(from); this.#restart(); }) : [failure.message];
        if (isPast) tree.refusal = [`Revision ${number(settings.revision)} is in the future.`];
        if (this.#tree === tree) this.#paint();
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
    if (!isSame || !this.#tree.isLoaded) take();
    tree.start().then(() => {
      if (tree.isToRepeat) return;
      take();
      if (this.#tree === tree) this.#reveal();
    });
  }

  /** Fetches a compacted state, and lists it then. */
  async #readArchive(tree, { prefix, revision }) {
    const stop = this.#restoring = new AbortController();
    const progress = h('span', {}, 'Reading the archive…');
    tree.refusal = [progress, ' ', button(() => stop.abort(), { text: 'Stop', class: 'link' })];
    tree.isRestoring = true;
    this.#paint();
    try {
      const records = await readState(scopeOfPrefix(prefix), revision, { signal: stop.signal, report: text => { progress.textContent = text; } });
      stop.signal.throwIfAborted();
      holdArchived({ revision, prefix, records });
      this.#restart();
    } catch (failure) {
      tree.refusal = [stop.signal.aborted ? 'Stopped.' : failure.message];
      tree.isRestoring = false;
      this.#paint();
    }
  }

  #next;
  #settings;

  /** Paints once for all changes of a moment. */
  #paint() {
    if (this.#isPainting) return;
    this.#isPainting = true;
    queueMicrotask(() => {
      this.#isPainting = false;
      const { length, isLoaded, refusal, text } = this.#tree;
      this.#list.length = isLoaded ? length : 0;
      this.#blank.hidden = this.#list.length > 0;
      this.#blank.textContent = refusal && !this.#tree.isRestoring ? 'The list could not be read.' : !isLoaded ? 'Reading…' : text ? 'Nothing was found.' : 'There is nothing to list.';
      this.#list.element.classList.toggle('selecting', this.#selection.isOn);
      this.#placeBar.show(this.#context);
      this.#tell();
    });
  }

  #tell() {
    if (isInUse(this.#status)) return;
    if (this.#tree.refusal) {
      this.#status.replaceChildren(...this.#tree.refusal);
      return;
    }

    const { prefix, text, scanned, count, matches, revision, isReading, isLoaded } = this.#tree;
    if (!isLoaded) {
      this.#status.replaceChildren();
      return;
    }

    const behind = this.#at ? 0 : this.#newest - revision;
    const rest = isReading ? ', searching' : scanned < count ? ` (scroll to search ${number(count - scanned)} more)` : '';
    const what = text ? `${number(matches)} of ${number(scanned)} keys${rest}` : count === 0 ? 'No keys' : keysText(count);
    this.#status.replaceChildren(what, mayReadAll(prefix, endOfPrefix(prefix)) ? '' : ` that ${user} may read`, revision ? ` at revision ${number(revision)}` : '', this.#at ? timeOfRevision(revision) : '',
      ...this.#at ? [isArchived(revision) ? ', from the archive · ' : ' · ', button(() => copy(this.#point), { text: 'Copy the point', title: this.#point, class: 'link' })] : [],
      ...revision && behind > 0 ? [' · ', button(() => this.#restart(), { text: `${number(behind)} ${behind === 1 ? 'revision' : 'revisions'} behind, read again`, class: 'link' })] : []);
  }

  #hear(revision) {
    this.#newest = revision;
    // The member answers again.
    if (this.#next.isToRepeat) this.#restart();
    else this.#tell();
    if (!this.#at) this.#details.hear(revision);
  }

  #see(first, last) {
    const tree = this.#tree;
    tree?.see(first, last);
    clearTimeout(this.#looking);
    this.#looking = setTimeout(async () => {
      const rows = Array.from({ length: last - first }, (_, i) => tree.at(first + i));
      if (await readLeasesOf(rows, tree)) this.#paint();
    }, 150);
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
    if (this.#selection.isOn) element.setAttribute('aria-checked', String(this.#selection.has(row)));
    else element.removeAttribute('aria-checked');
    element.replaceChildren(this.#selection.isOn ? h('span', { class: 'box' }) : '', twisty, h('span', { class: 'name' }, name),
      row.found ? h('span', { class: 'found' }, row.found) : '',
      row.lease ? h('span', { class: 'leased' }, icon('clock')) : '',
      h('span', { class: 'note' }, isFolder ? (row.count ? number(row.count) : '') : `rev ${number(row.revision)}`));
    return row;
  }

  /** While several are selected, a click on a folder opens it, unless it is on its box. */
  #click(row, event) {
    const isOnBox = event.clientX - this.#list.element.getBoundingClientRect().left < 36;
    const picks = event.ctrlKey || event.metaKey || (this.#selection.isOn && (row.key !== undefined || isOnBox));
    if (!picks && !event.shiftKey) {
      this.#choose(row);
      return;
    }
    const index = this.#tree.find(row);
    if (event.shiftKey && index >= 0 && this.#cursor >= 0) this.#selectRows(Math.min(index, this.#cursor), Math.max(index, this.#cursor));
    else this.#selection.toggle(row);
    this.#cursor = index;
    this.#paint();
  }

  /** An open folder is not taken as a whole, since some of its rows may lie outside. */
  #selectRows(first, last) {
    const rows = Array.from({ length: last - first + 1 }, (_, i) => this.#tree.at(first + i));
    if (rows.includes(undefined)) tell('Some rows in between have not been read. Scroll through them first, or use a prefix.', undefined, { isProblem: true });
    else for (const row of rows) if (!row.isOpen) this.#selection.add(row);
  }

  #turnSelection() {
    if (this.#selection.isOn) this.#selection.end();
    else this.#selection.isOn = true;
    this.#paint();
  }

  /** Opens a key, or opens or closes a folder. The list may have been read again since the row was pressed. */
  #choose(row) {
    this.#cursor = this.#tree.find(row);
    if (row.key !== undefined) location.hash = linkToKey(row.key);
    else if (this.#cursor >= 0) this.#tree.toggle(this.#tree.at(this.#cursor));
    this.#paint();
  }

  #move(to) {
    const last = this.#tree.length - 1;
    if (last < 0) return;
    this.#cursor = Math.max(0, Math.min(last, to));
    this.#list.reveal(this.#cursor);
    this.#list.refresh();
    this.#placeBar.show(this.#context);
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
    location.hash = linkToKey(key);
  });
}
