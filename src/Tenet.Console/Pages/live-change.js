// How the section Live shows one change: as a row, and with its differences.

import { number, show } from './bytes.js';
import { button, h } from './dom.js';
import { linkToKey } from './links.js';
import { timeElement, timeText } from './times.js';
import { previewOf, showValueChanges } from './values.js';

/**
 * @typedef {object} Change
 * @property {string} key
 * @property {string} value
 * @property {string | null} before Null if the key is new, or its earlier value was compacted.
 * @property {number} revision
 * @property {'created' | 'changed' | 'deleted'} what
 * @property {Date} [time]
 */

/** The heads of the columns. Screen readers get no rows but the visible ones, whose cells explain themselves. */
export const changeHeads = () => h('div', { class: 'change-row heads', 'aria-hidden': 'true' },
  Object.entries({ time: 'Time', number: 'Revision', what: 'Change', name: 'Key', preview: 'Value' }).map(([kind, text]) => h('span', { class: kind }, text)));

/** @type {(text: string) => HTMLElement} A time with its day widens the column. */
const timeCell = text => h('span', { class: text.includes(' ') ? 'time dated' : 'time', role: 'gridcell' }, text);

/**
 * @param {Change} change
 * @returns {HTMLElement[]} The cells of its row. A key that does not fit loses its start, which it shares with its neighbours.
 */
export const changeCells = change => [
  timeCell(change.time ? timeText(change.time) : ''),
  h('span', { class: 'number', role: 'gridcell' }, number(change.revision)),
  h('span', { class: 'what', role: 'gridcell' }, change.what),
  h('span', { class: 'name', role: 'gridcell' }, h('span', { dir: 'ltr' }, show(change.key))),
  h('span', { class: 'preview', role: 'gridcell' }, change.what === 'deleted' ? '' : previewOf(change.key, change.value)),
];

/** @type {(change: Change) => HTMLElement[]} */
function differencesOf({ key, what, value, before }) {
  /** @type {(text: string) => HTMLElement} */
  const say = text => h('p', { class: 'empty' }, text);
  if (before === null && what !== 'created') return [say('The earlier value was compacted.'), ...value ? [showValueChanges(key, '', value)] : []];
  if (!value && !before) return [say(what === 'deleted' ? 'The value was empty.' : 'The value is empty.')];
  return [showValueChanges(key, before, value)];
}

/**
 * @param {Change} change
 * @param {() => void} close
 * @returns {HTMLElement[]} What the pane below the list shows.
 */
export const changeDetails = (change, close) => [
  h('header', {},
    h('div', { class: 'grow' }, h('h2', { class: 'mono' }, show(change.key)),
      h('small', {}, `${change.what} at revision ${number(change.revision)}`, change.time && ', ', change.time && timeElement(change.time))),
    h('a', { href: linkToKey(change.key) }, 'Open the key'),
    button(close, { icon: 'close', title: 'Close the differences', class: 'quiet' })),
  h('div', { class: 'scroll' }, ...differencesOf(change)),
];
