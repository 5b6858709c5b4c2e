// The parts that the cards of the overview share.

import { listed } from './amounts.js';
import { h, isInUse, repaint } from './dom.js';

/** @typedef {Node | string | false | null | undefined} Part */
/** @typedef {import('./survey.js').Gap} Gap */
/** @typedef {import('./survey.js').Reply<unknown>} Reply */

/** @typedef {'loading' | 'ready' | 'partial' | 'empty' | 'denied' | 'missing' | 'failed'} State */

/** @type {(parts: Part[]) => (Node | string)[]} */
export const present = parts => parts.flatMap(part => part ? [part] : []);

/** One question of the overview. It is always in one state, so that "nothing" is never said for "not known". */
export class Card {
  #body = h('div', { class: 'card-body' });
  #tools = h('div', { class: 'card-tools' });

  /**
   * @param {string} title
   * @param {...Node} tools They are shown only while the card has something to work on.
   */
  constructor(title, ...tools) {
    this.#tools.append(...tools);
    /** @type {HTMLElement} */
    this.element = h('section', { class: 'card', 'aria-label': title }, h('header', {}, h('h2', {}, title), this.#tools), this.#body);
    this.say('loading', 'Loading…');
  }

  /** Whether somebody is pressing or has selected a part of the card. What is refreshed by the clock waits then. */
  get isInUse() {
    const selection = getSelection();
    return isInUse(this.#body) || (selection?.isCollapsed === false && this.#body.contains(selection.anchorNode));
  }

  /**
   * @param {State} state
   * @param {...Part} parts
   */
  show(state, ...parts) {
    this.element.dataset.state = state;
    this.#tools.hidden = !['ready', 'partial', 'empty'].includes(state);
    repaint(this.#body, ...present(parts));
  }

  /**
   * Shows a sentence in place of the contents.
   * @param {State} state
   * @param {...Part} parts
   */
  say(state, ...parts) {
    this.show(state, message(...parts));
  }

  /**
   * Says why no member has answered, if that is so.
   * @param {Reply[]} replies
   * @param {string} what What was asked for, such as "who calls".
   * @returns {boolean} False if there is an answer to show.
   */
  explain(replies, what) {
    if (replies.some(({ answer }) => answer)) return false;
    const kinds = new Set(replies.map(({ gap }) => gap?.kind));
    if (kinds.has('denied')) this.say('denied', `Only root may see ${what}.`);
    else if (kinds.size === 1 && kinds.has('missing')) this.say('missing', `etcd and older members of Tenet do not tell ${what}.`);
    else this.say('failed', `Cannot tell ${what}. ${lacking(replies)}`);
    return true;
  }
}

/** @type {(...parts: Part[]) => HTMLElement} */
export const message = (...parts) => h('p', { class: 'card-message' }, ...parts);

/** @type {(...parts: Part[]) => HTMLElement} */
export const footnote = (...parts) => h('p', { class: 'card-note' }, ...parts);

/** @type {(text: string) => HTMLElement} */
export const warning = text => h('p', { class: 'card-note', 'data-level': 'warn' }, text);

/**
 * @param {Reply[]} replies
 * @returns {string} Which members a card lacks, and why. Empty if all have answered.
 */
export function lacking(replies) {
  const old = replies.filter(({ gap }) => gap?.kind === 'missing').map(({ member }) => member.title);
  const others = replies.filter(({ gap }) => gap && gap.kind !== 'missing').map(({ member }) => member.title);
  const sentences = [];
  if (others.length > 0) sentences.push(`${listed(others)} did not answer.`);
  if (old.length > 0) sentences.push(`${listed(old)} ${old.length === 1 ? 'runs' : 'run'} etcd or an older Tenet.`);
  return sentences.join(' ');
}

/**
 * @param {Reply[]} replies
 * @returns {Part} A line that says that the card is incomplete, if it is.
 */
export const partialNote = replies => lacking(replies) && warning(`Not all members are included: ${lacking(replies)}`);

/**
 * A table of a name and its figures, which stays a table on a phone.
 * @param {[title: string, kind?: string][]} columns The kind is a class: "minor" columns are left out on a narrow screen.
 * @param {Part[][]} rows
 * @returns {HTMLElement}
 */
export const figures = (columns, rows) => h('table', { class: 'figures' },
  h('thead', {}, h('tr', {}, columns.map(([title, kind]) => h('th', { scope: 'col', class: kind }, kind === 'action' ? unseen(title) : title)))),
  h('tbody', {}, rows.map(cells => h('tr', {}, cells.map((cell, i) => h('td', { class: columns[i]?.[1] }, cell))))));

/** @type {(text: string) => HTMLElement} */
const unseen = text => h('span', { class: 'unseen' }, text);

/**
 * A bar of one or two parts. The figures beside it say the same.
 * @param {number} whole What the full width stands for.
 * @param {...number} amounts
 * @returns {HTMLElement}
 */
export const bar = (whole, ...amounts) => h('span', { class: 'share', 'aria-hidden': 'true' }, amounts.map(amount => {
  const part = h('span', { hidden: amount <= 0 });
  part.style.width = `${Math.min(100, 100 * amount / (whole || 1))}%`;
  return part;
}));
