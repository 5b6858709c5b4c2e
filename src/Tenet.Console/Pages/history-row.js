// One revision in the section History.

import { encode, number, show } from './bytes.js';
import { button, h, icon } from './dom.js';
import { keysText, messageOf } from './key-scope.js';
import { linkToHistory } from './links.js';
import { showDifference } from './plan-preview.js';
import { timeElement } from './times.js';
import { readPlan } from './undo-calls.js';

/** @typedef {import('./undo-calls.js').Stamp & { created: number, changed: number, deleted: number, keys: { kind: string, key: string }[] }} Listed */

/**
 * @typedef {object} RowOptions
 * @property {import('./history-filter.js').Filter} filter
 * @property {object} selector
 * @property {AbortSignal} signal Fires when the list is replaced.
 * @property {(() => void) | false} undo
 */

const kinds = /** @type {const} */ (['deleted', 'changed', 'created']);

/** @type {(listed: Listed) => HTMLElement[]} */
function keyLines(listed) {
  /** @type {(kind: string, ...content: (HTMLElement | string)[]) => HTMLElement} */
  const line = (kind, ...content) =>
    h('span', { class: 'log-line' }, h('span', { class: `log-kind is-${kind}` }, kind), ' ', h('span', { class: 'log-key' }, ...content), ' ');
  /** @type {(one: { key: string }) => HTMLElement} */
  const nameOf = ({ key }) => h('bdi', { class: 'mono' }, show(atob(key)));
  return kinds.flatMap(kind => {
    const named = listed.keys.filter(one => one.kind === kind);
    if (named.length === listed[kind]) return named.map(one => line(kind, nameOf(one)));
    const count = h('strong', {}, keysText(listed[kind]));
    return [named.length > 0 ? line(kind, count, ', such as ', nameOf(named[0])) : line(kind, count)];
  });
}

/** @type {(listed: Listed, filter: RowOptions['filter']) => HTMLElement} A user who is called "unknown" must not look like an author who is not known. */
const authorOf = ({ author, authorKind }, filter) => authorKind === 'named'
  ? h('a', { href: linkToHistory({ ...filter, author }), title: `Only changes by ${show(encode(author))}` }, show(encode(author)))
  : h('i', { class: 'hint' }, authorKind);

/**
 * @param {HTMLElement} pane
 * @param {object} request
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
async function fill(pane, request, signal) {
  const progress = h('p', { class: 'hint', role: 'status' }, 'Reading…');
  pane.replaceChildren(progress);
  try {
    pane.replaceChildren(showDifference(await readPlan('difference', request, { signal, report: text => { progress.textContent = text; } })));
  } catch (failure) {
    if (!signal.aborted) pane.replaceChildren(h('p', { class: 'problem', role: 'alert' }, messageOf(failure)));
  }
}

/**
 * @param {Listed} listed
 * @param {RowOptions} options
 * @returns {HTMLElement} A row that opens to its differences. The value of its checkbox is the revision.
 */
export function revisionRow(listed, { filter, selector, signal, undo }) {
  const pane = h('div', { class: 'log-pane', hidden: true });
  const opener = h('button', { type: 'button', class: 'log-what', 'aria-expanded': 'false', title: 'Show the differences' },
    icon('chevron'), h('span', {}, keyLines(listed)));
  const time = listed.time ? timeElement(new Date(listed.time)) : h('i', { class: 'hint' }, 'unknown');
  let closed = new AbortController();
  /** @type {(event: { target: HTMLElement }) => void} */
  const click = ({ target }) => {
    if (target.closest('a, label, .log-undo')) return;
    closed.abort();
    closed = new AbortController();
    pane.hidden = !pane.hidden;
    opener.ariaExpanded = String(!pane.hidden);
    if (pane.hidden) pane.replaceChildren();
    else fill(pane, { ...selector, only: listed.revision }, AbortSignal.any([signal, closed.signal]));
  };
  return h('li', {},
    h('div', { class: 'log-row', click },
      undo && h('label', { class: 'log-pick' }, h('input', { type: 'checkbox', value: listed.revision, 'aria-label': `Select revision ${listed.revision}` })),
      h('span', { class: 'log-revision' }, number(listed.revision)),
      h('span', { class: time.textContent.includes(' ') ? 'log-time dated' : 'log-time' }, time),
      h('span', { class: 'log-author' }, authorOf(listed, filter)),
      opener,
      undo && button(undo, { icon: 'restore', text: 'Undo this…', class: 'log-undo' })),
    pane);
}
