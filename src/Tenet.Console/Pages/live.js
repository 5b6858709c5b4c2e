import { call, codes, record, Refusal, stream, user } from './api.js';
import { decode, endOfPrefix, number, show, typed } from './bytes.js';
import { button, download, h, icon, isInUse, tellProblem } from './dom.js';
import { changeCells, changeDetails, changeHeads } from './live-change.js';
import { heldBackText, isHeldBack } from './live-delay.js';
import { addTimes, startOf } from './live-past.js';
import { readableParts } from './rights.js';
import { keepsTimes } from './times.js';
import { steps, VirtualList } from './virtual-list.js';

// Older changes are forgotten beyond this number, or this size of keys and values.
const keptMax = 50_000;
const bytesMax = 100_000_000;

const narrow = matchMedia('(max-width: 760px)');

const sizeOf = change => change.note ? 0 : change.key.length + change.value.length + (change.before?.length ?? 0);

export const create = () => new LiveView();

/** Changes as they happen. When the connection breaks, the next one begins where the last one ended, so nothing is missing. */
class LiveView {
  #changes = [];
  #bytes = 0;
  /** The revision from which on changes are still to be told; 0 for now, and null while that is not known. */
  #next = null;
  #start = null;
  #matching = [];
  #shown = 0;
  #cursor = -1;
  #isPaused = false;
  #stop = null;
  #isWaiting = false;
  #prefix = h('input', { type: 'search', placeholder: 'Prefix', 'aria-label': 'Prefix', spellcheck: 'false', autocapitalize: 'off', change: () => this.#restart() });
  #text = h('input', { type: 'search', placeholder: 'Contains', 'aria-label': 'Changes that contain', spellcheck: 'false', autocapitalize: 'off', input: () => this.#filter() });
  #since = h('input', { class: 'revision', placeholder: 'now', autocapitalize: 'off', 'aria-label': 'Since', title: 'Begins with older changes: a time or a revision, such as 5m, 14:05 or 1234', change: () => this.#restart() });
  #pause = button(() => this.#turn(), { icon: 'pause', text: 'Pause' });
  #recent = button(() => { this.#since.value = '5m'; this.#restart(); }, { icon: 'clock', text: 'Last 5 minutes' });
  #status = h('span', { role: 'status' });
  #notice = h('div', { class: 'live-notice', role: 'status' });
  #details = h('section', { class: 'live-details', 'aria-label': 'The chosen change', hidden: true });
  #list = new VirtualList({
    rowHeight: 28, role: 'grid', 'aria-label': 'Changes', make: () => h('div', { role: 'row', class: 'change-row' }), fill: (row, index) => this.#fill(row, index),
    chosen: change => this.#open(change), seen: (first, last) => this.#date(first, last),
  });

  constructor() {
    this.#list.element.addEventListener('scroll', () => this.#paintSoon(), { passive: true });
    this.element = h('section', { class: 'live' },
      h('div', { class: 'bar' }, h('label', { class: 'with-icon grow' }, icon('search'), this.#prefix), this.#text, h('label', { class: 'at' }, 'since ', this.#since), this.#recent),
      changeHeads(), this.#notice, this.#list.element, this.#details,
      h('div', { class: 'foot' }, this.#status, this.#pause, button(() => this.#clear(), { text: 'Clear' }), button(() => this.#export(), { icon: 'save', text: 'Export' })));
    addEventListener('signed-in', () => this.#restart());
    narrow.addEventListener('change', () => this.#paintSoon());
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
    else if (event.key === 'Escape' && !this.#details.hidden) this.#close();
    else if (event.key === ' ' && !event.target.closest('button')) this.#turn();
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
    if (!this.#details.hidden) this.#open(this.#matching[this.#cursor]);
  }

  #open(change) {
    if (change?.key === undefined) return;
    this.#cursor = this.#matching.lastIndexOf(change);
    this.#details.replaceChildren(...changeDetails(change, () => this.#close()));
    this.#details.hidden = false;
    this.#list.refresh();
  }

  #close() {
    this.#details.hidden = true;
    this.#details.replaceChildren();
    this.#list.element.focus();
  }

  async #date(first, last) {
    if (await addTimes(this.#matching.slice(Math.max(0, this.#shown - last), this.#shown - first))) this.#paintSoon();
  }

  async #restart() {
    this.#clear();
    this.#stop?.abort();
    this.#next = null;
    this.#state = 'Connecting…';
    keepsTimes().then(isKept => { this.#recent.hidden = !isKept; });
    const start = this.#start = startOf(this.#since.value);
    const { revision, note, message } = await start.catch(failure => failure);
    if (start !== this.#start) return;
    if (note) this.#add({ note });
    this.#next = revision ?? null;
    this.#state = message ?? this.#state;
    this.#paintSoon();
    this.#connect();
  }

  #connect() {
    this.#stop?.abort();
    if (document.hidden || this.#next === null) return;
    this.#stop = new AbortController();
    this.#follow(typed(this.#prefix.value), this.#stop.signal);
  }

  async #follow(prefix, signal) {
    const create_request = { key: btoa(prefix || '\0'), range_end: btoa(endOfPrefix(prefix)), prev_kv: true, progress_notify: true };
    // What happened before has only the time that the member tells.
    let present = Infinity;
    this.#state = 'Connecting…';
    while (!signal.aborted) {
      let isSilent = true;
      let isHeld = false;
      isHeldBack(() => isSilent && !signal.aborted).then(is => {
        isHeld = is;
        if (is) this.#state = heldBackText();
        this.#paintSoon();
      });
      try {
        for await (const answer of stream('watch', { create_request: { ...create_request, start_revision: String(this.#next) } }, signal)) {
          if (signal.aborted) return;
          isSilent = false;
          if (!isHeld) this.#state = '';
          if (answer.created) {
            // A watch from the past is created at the revision before its start, so a read tells where the past ends.
            present = this.#next === 0 ? Number(answer.header.revision) : Infinity;
            if (this.#next > 0) call('kv/range', { key: create_request.key, count_only: true }, signal).then(({ header }) => { present = Number(header.revision); }, () => {});
          }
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
        isSilent = false;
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
  #said = null;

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
    this.#details.hidden = true;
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
      if (!this.#isPaused && this.#list.element.scrollTop < 10 && this.#details.hidden) this.#shown = this.#matching.length;
      this.element.style.setProperty('--key-length', this.#matching.reduce((most, change) => Math.max(most, change.key?.length ?? 0), 0));
      this.#list.rowHeight = narrow.matches ? 48 : 28;
      this.#list.length = this.#shown;
      const held = this.#matching.length - this.#shown;
      const count = this.#matching.reduce((sum, change) => change.note ? sum : sum + 1, 0);
      // A note on a gap can be thousands of rows down.
      const gaps = count > 0 && this.#changes.some(change => change.note) ? ' · some are missing' : '';
      this.#status.textContent = (count === 1 ? '1 change' : count > 0 ? `${number(count)} changes` : '') + gaps + (held > 0 ? ` · ${number(held)} new, held back` : '');
      const none = this.#changes.length > 0 ? 'No change contains this text' : 'Waiting for changes';
      const notice = this.#state || (this.#matching.length === 0 ? none : '');
      this.#notice.hidden = !notice;
      this.#notice.classList.toggle('alone', this.#shown === 0);
      if (notice !== this.#said && !isInUse(this.#notice)) this.#notice.replaceChildren(h('p', {}, this.#said = notice));
    }, 50);
  }

  #fill(element, index) {
    const at = this.#shown - 1 - index;
    const change = this.#matching[at];
    element.className = `change-row ${change.what ?? 'note'}${at === this.#cursor ? ' cursor' : ''}`;
    element.title = change.note ?? show(change.key);
    if (change.note) {
      element.replaceChildren(h('span', { role: 'gridcell' }, change.note));
      return change;
    }
    element.replaceChildren(...changeCells(change));
    return change;
  }

  async #export() {
    const changes = this.#matching.filter(change => !change.note);
    await addTimes(changes);
    const text = bytes => decode(bytes) ?? 'base64:' + btoa(bytes);
    download('changes.jsonl', changes.map(({ time, revision, what, key, value, before }) =>
      JSON.stringify({ time, revision, what, key: text(key), ...what !== 'deleted' && { value: text(value) }, ...before !== null && { before: text(before) } }) + '\n').join(''));
  }
}
