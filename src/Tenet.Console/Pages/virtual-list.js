import { h } from './dom.js';

// Browsers limit the height of an element to some 17 million pixels or more. A longer list gets this height, and the scroll bar is a scale.
const heightMax = 8_000_000;

// A wheel or a finger moves less at once, the scroll bar of such a list more.
const draggedMin = 5000;

/** By how many rows a key moves in a list. */
export const steps = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1, PageDown: 20, PageUp: -20, Home: -Infinity, End: Infinity };

let made = 0;

/**
 * A list of any length, of which only the visible rows exist. Rows are made once and filled again. That can happen between press and release of
 * the mouse: what the row showed when it was pressed is chosen.
 */
export class VirtualList {
  #rows = [];
  #length = 0;
  #top = 0;
  #lastScroll = 0;
  #settling = 0;
  #pressed = null;
  #space = h('div', { class: 'space', role: 'presentation' });

  /**
   * `make` makes an empty row, `fill` fills it for an index and returns the item that it shows then, `chosen` gets the item that was clicked and the event, and
   * `seen` hears which rows are visible.
   */
  constructor({ rowHeight, make, fill, chosen, seen, ...attributes }) {
    Object.assign(this, { rowHeight, make, fill, chosen, seen });
    this.element = h('div', { class: 'virtual', tabindex: '0', ...attributes }, this.#space);
    this.element.addEventListener('scroll', () => this.#scrolled(), { passive: true });
    this.element.addEventListener('pointerdown', event => {
      const row = this.#rowOf(event.target);
      this.#pressed = row && { row, item: row.item };
    });
    this.element.addEventListener('click', event => {
      const row = this.#rowOf(event.target);
      const item = row && this.#pressed?.row === row ? this.#pressed.item : row?.item;
      this.#pressed = null;
      if (item) this.chosen(item, event);
    });
    new ResizeObserver(() => this.refresh()).observe(this.element);
  }

  get length() {
    return this.#length;
  }

  set length(value) {
    this.#length = value;
    this.#space.style.height = `${Math.min(value * this.rowHeight, heightMax)}px`;
    this.#top = Math.max(0, Math.min(this.#top, value * this.rowHeight - this.#view));
    this.refresh();
  }

  get #view() {
    return this.element.clientHeight;
  }

  /** How many pixels of the list one pixel of the scroll bar stands for. */
  get #scale() {
    const whole = this.#length * this.rowHeight;
    return whole <= heightMax ? 1 : (whole - this.#view) / (heightMax - this.#view);
  }

  /** Fills the visible rows again. Each keeps its place: a browser sends a click only if press and release are over the same element. */
  refresh() {
    this.#paint(true);
  }

  /** Makes a row visible. */
  reveal(index) {
    const top = index * this.rowHeight;
    if (top < this.#top) this.#goTo(top);
    else if (top + this.rowHeight > this.#top + this.#view) this.#goTo(top + this.rowHeight - this.#view);
  }

  /** Brings a row to the middle, unless it is visible. */
  centre(index) {
    const top = index * this.rowHeight;
    if (top < this.#top || top + this.rowHeight > this.#top + this.#view) this.#goTo(top - (this.#view - this.rowHeight) / 2);
  }

  #rowOf(element) {
    return this.#rows.find(row => row.element.contains(element));
  }

  #goTo(top) {
    this.#top = Math.max(0, Math.min(top, this.#length * this.rowHeight - this.#view));
    this.#settle();
  }

  #scrolled() {
    const scroll = this.element.scrollTop;
    const by = scroll - this.#lastScroll;
    if (by === 0) return;
    this.#lastScroll = scroll;
    const scale = this.#scale;
    if (scale === 1) {
      this.#top = scroll;
    } else {
      // A wheel moves by pixels. Only who drags the scroll bar jumps on its scale.
      const last = this.#length * this.rowHeight - this.#view;
      this.#top = Math.max(0, Math.min(last, Math.abs(by) < draggedMin ? this.#top + by : scroll * scale));
      clearTimeout(this.#settling);
      if (scroll <= 0 || scroll >= heightMax - this.#view - 1) this.#settle();
      else this.#settling = setTimeout(() => this.#rested(), 150);
    }
    this.#paint();
  }

  /**
   * A scroll event comes with the next frame, so the scroll bar may have moved without one. To settle then would undo that move.
   * @returns {void}
   */
  #rested() {
    if (this.element.scrollTop === this.#lastScroll) this.#settle();
  }

  /** Puts the scroll bar where it belongs for the visible rows. */
  #settle() {
    this.element.scrollTop = this.#top / this.#scale;
    this.#lastScroll = this.element.scrollTop;
    this.#paint();
  }

  #paint(isChanged = false) {
    const first = Math.floor(this.#top / this.rowHeight);
    const last = Math.min(this.#length, Math.ceil((this.#top + this.#view) / this.rowHeight) + 1);
    const wanted = Math.max(0, last - first);
    while (this.#rows.length < wanted) {
      const element = this.make();
      element.id = `row-${++made}`;
      this.#rows.push({ element, index: -1 });
      this.#space.append(element);
    }
    const shift = this.#lastScroll - this.#top;
    const free = this.#rows.filter(row => row.index < first || row.index >= last);
    const shown = new Map(this.#rows.map(row => [row.index, row]));
    for (let index = first; index < last; index++) {
      if (shown.has(index) && !isChanged) continue;
      const row = shown.get(index) ?? free.shift();
      row.index = index;
      row.item = this.fill(row.element, index);
    }
    for (const row of free) row.index = -1;
    for (const { element, index } of this.#rows) {
      element.hidden = index < 0;
      if (index >= 0) element.style.transform = `translateY(${index * this.rowHeight + shift}px)`;
    }
    // For screen readers, the list has the focus and this row is meant.
    const marked = this.#rows.find(row => row.index >= 0 && row.element.classList.contains('cursor'));
    if (marked) this.element.setAttribute('aria-activedescendant', marked.element.id);
    else this.element.removeAttribute('aria-activedescendant');
    if (wanted > 0) this.seen?.(first, last);
  }
}
