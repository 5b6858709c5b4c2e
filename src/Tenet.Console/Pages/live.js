import { codes, record, Refusal, stream, user } from './api.js';
import { decode, endOfPrefix, number, show, size, toAddress, typed } from './bytes.js';
import { button, download, h, icon, isInUse, tellProblem } from './dom.js';
import { readableParts } from './rights.js';
import { steps, VirtualList } from './virtual-list.js';

// Older changes are forgotten beyond this number, or this size of keys and values.
const keptMax = 50_000;
const bytesMax = 100_000_000;

const sizeOf = change => change.note ? 0 : change.key.length + change.value.length + (change.before?.length ?? 0);

export const create = () => new LiveView();

/** Changes as they happen. When the connection breaks, the next one begins where the last one ended, so nothing is missing. */
class LiveView {
  #changes = [];
  #bytes = 0;
  /** The revision from which on changes are still to be told; 0 for now. */
  #next = 0;
  #matching = [];
  #shown = 0;
  #cursor = -1;
  #isPaused = false;
  #stop = null;
  #isWaiting = false;
  #prefix = h('input', { type: 'search', placeholder: 'Prefix', 'aria-label': 'Prefix', spellcheck: 'false', autocapitalize: 'off', change: () => this.#restart() });
  #text = h('input', { type: 'search', placeholder: 'Contains', 'aria-label': 'Changes that contain', spellcheck: 'false', autocapitalize: 'off', input: () => this.#filter() });
  #since = h('input', { class: 'revision', inputmode: 'numeric', placeholder: 'now', 'aria-label': 'Since revision', title: 'Begins with older changes, as far as they are not compacted', change: () => this.#restart() });
  #pause = button(() => this.#turn(), { icon: 'pause', text: 'Pause' });
  #status = h('span', { role: 'status' });
  #list = new VirtualList({
    rowHeight: 28, role: 'grid', 'aria-label': 'Changes', make: () => h('div', { role: 'row', class: 'change-row' }), fill: (row, index) => this.#fill(row, index),
    chosen: change => this.#open(change),
  });

  constructor() {
    this.#list.element.addEventListener('scroll', () => this.#paintSoon(), { passive: true });
    this.element = h('section', { class: 'live' },
      h('div', { class: 'bar' }, h('label', { class: 'with-icon grow' }, icon('search'), this.#prefix), this.#text, h('label', { class: 'at' }, 'since revision ', this.#since), this.#pause,
        button(() => this.#clear(), { text: 'Clear' }), button(() => this.#export(), { icon: 'save', text: 'Export' })),
      this.#list.element, h('div', { class: 'foot' }, this.#status));
    addEventListener('signed-in', () => this.#restart());
    // A browser has six connections to an address for all its tabs together, so a tab that nobody looks at gives its own back.
    document.addEventListener('visibilitychange', () => this.#connect());
    this.#restart();
  }

  show() {
    this.#paintSoon();
  }

  press(event) {
    if (steps[event.key] && this.#shown > 0) this.#move(steps[event.key]);
    else if (event.key === 'Enter' && event.target === this.#list.element) this.#open(this.#matching[this.#cursor]);
    else if (event.key === '/') this.#prefix.select();
    else if (event.key === ' ') this.#turn();
    else return false;
    return true;
  }

  leaveField() {
    this.#list.element.focus();
  }

  /** Moves the mark, which stays at its change when new ones come in. */
  #move(by) {
    const index = Math.max(0, Math.min(this.#shown - 1, this.#cursor < 0 ? 0 : this.#shown - 1 - this.#cursor + by));
    this.#cursor = this.#shown - 1 - index;
    this.#list.reveal(index);
    this.#list.refresh();
  }

  #open(change) {
    if (change?.key !== undefined) location.hash = `keys/${toAddress(change.key)}`;
  }

  #restart() {
    this.#clear();
    this.#next = Number(this.#since.value) || 0;
    this.#connect();
  }

  #connect() {
    this.#stop?.abort();
    if (document.hidden) return;
    this.#stop = new AbortController();
    this.#follow(typed(this.#prefix.value), this.#stop.signal);
  }

  async #follow(prefix, signal) {
    const create_request = { key: btoa(prefix || '\0'), range_end: btoa(endOfPrefix(prefix)), prev_kv: true, progress_notify: true };
    // What happened before has no time that is known here.
    let present = Infinity;
    while (!signal.aborted) {
      try {
        for await (const answer of stream('watch', { create_request: { ...create_request, start_revision: String(this.#next) } }, signal)) {
          if (signal.aborted) return;
          this.#state = '';
          if (answer.created) present = Number(answer.header.revision);
          if (answer.canceled) {
            if (!answer.compact_revision) throw new Refusal(answer.cancel_reason || 'The member ended the watch.', /permission denied/.test(answer.cancel_reason) ? codes.denied : 0);
            this.#add({ note: `The changes from revision ${number(this.#next)} to ${number(answer.compact_revision - 1)} were compacted and cannot be shown.` });
            this.#next = Number(answer.compact_revision);
            break;
          }
          for (const { type, kv, prev_kv } of answer.events ?? []) {
            const time = Number(kv.mod_revision) > present ? new Date() : undefined;
            const change = { ...record(kv), time, what: type === 'DELETE' ? 'deleted' : kv.version === '1' ? 'created' : 'changed', before: prev_kv ? atob(prev_kv.value ?? '') : null };
            this.#add(change);
            this.#next = change.revision + 1;
          }
          // Without events, the answer says that everything up to its revision has been told.
          if (!answer.events && (this.#next === 0 || !answer.created)) this.#next = Math.max(this.#next, Number(answer.header.revision) + 1);
          this.#paintSoon();
        }
      } catch (failure) {
        if (signal.aborted) return;
        if (failure.code === codes.denied || failure.code === codes.unauthenticated || failure.code === codes.invalid) {
          const isPartial = failure.code === codes.denied && user;
          if (!isPartial) tellProblem(failure);
          this.#state = isPartial ? readableParts(user, from => { this.#prefix.value = show(from); this.#restart(); }) : failure.message;
          this.#paintSoon();
          return;
        }
        this.#state = 'No connection. Changes that are missed now will be read as soon as there is one again.';
        this.#paintSoon();
        await new Promise(resolve => setTimeout(resolve, 1000));
      }
    }
  }

  #state = '';

  #add(change) {
    this.#changes.push(change);
    if (this.#fits(change)) this.#matching.push(change);
    this.#bytes += sizeOf(change);
    if (this.#changes.length <= keptMax * 1.2 && this.#bytes <= bytesMax * 1.2) return;
    let first = 0;
    for (; this.#changes.length - first > keptMax || this.#bytes > bytesMax; first++) this.#bytes -= sizeOf(this.#changes[first]);
    this.#changes.splice(0, first);
    this.#filter();
  }

  #fits(change) {
    const text = this.#text.value.toLowerCase();
    return !text || (change.note ?? `${show(change.key)}\n${decode(change.value) ?? ''}`).toLowerCase().includes(text);
  }

  #filter() {
    this.#cursor = -1;
    this.#matching = this.#changes.filter(change => this.#fits(change));
    this.#shown = this.#matching.length;
    this.#paintSoon();
  }

  #clear() {
    this.#changes = [];
    this.#bytes = 0;
    this.#filter();
  }

  #turn() {
    this.#isPaused = !this.#isPaused;
    this.#pause.replaceChildren(icon(this.#isPaused ? 'play' : 'pause'), this.#isPaused ? 'Go on' : 'Pause');
    this.#paintSoon();
  }

  /** New changes come in at the top, unless somebody reads further below. */
  #paintSoon() {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    setTimeout(() => {
      this.#isWaiting = false;
      if (!this.#isPaused && this.#list.element.scrollTop < 10) this.#shown = this.#matching.length;
      this.#list.length = this.#shown;
      const held = this.#matching.length - this.#shown;
      if (!isInUse(this.#status)) this.#status.replaceChildren(
        ...[this.#state || (this.#matching.length === 0 ? 'Waiting for changes' : this.#matching.length === 1 ? '1 change' : `${number(this.#matching.length)} changes`)].flat(),
        held > 0 ? ` · ${number(held)} new, held back` : '');
    }, 50);
  }

  #fill(element, index) {
    const at = this.#shown - 1 - index;
    const change = this.#matching[at];
    element.className = `change-row ${change.what ?? 'note'}${at === this.#cursor ? ' cursor' : ''}`;
    if (change.note) {
      element.replaceChildren(h('span', { class: 'name', role: 'gridcell' }, change.note));
      return change;
    }
    const text = decode(change.value);
    element.replaceChildren(
      h('span', { class: 'time', role: 'gridcell' }, change.time?.toLocaleTimeString('en-GB') ?? ''), h('span', { class: 'number', role: 'gridcell' }, number(change.revision)), h('span', { class: 'what', role: 'gridcell' }, change.what),
      h('span', { class: 'name', role: 'gridcell' }, show(change.key)), h('span', { class: 'preview', role: 'gridcell' }, change.what === 'deleted' ? '' : text === null ? size(change.value.length) : text.slice(0, 300)));
    return change;
  }

  #export() {
    const text = bytes => decode(bytes) ?? 'base64:' + btoa(bytes);
    download('changes.jsonl', this.#matching.filter(change => !change.note).map(({ time, revision, what, key, value, before }) =>
      JSON.stringify({ time, revision, what, key: text(key), ...what !== 'deleted' && { value: text(value) }, ...before !== null && { before: text(before) } }) + '\n').join(''));
  }
}
