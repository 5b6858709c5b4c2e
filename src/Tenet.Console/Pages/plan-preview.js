import { read } from './api.js';
import { encode, number, show } from './bytes.js';
import { button, copy, h } from './dom.js';
import { keysText, messageOf } from './key-scope.js';
import { kindOf } from './plan.js';
import { timeOfRevision } from './times.js';
import { showValueChanges } from './values.js';

/** @typedef {import('./plan.js').Change} Change */
/** @typedef {import('./plan.js').Plan} Plan */

const verbs = { deleted: 'to delete', changed: 'to change', new: 'to create' };

const firstRows = 8;
const moreRows = 500;

/**
 * A list of any length under its count. It shows a few rows, and more on demand.
 * @template T
 * @param {string} title Such as "new".
 * @param {T[]} items
 * @param {(item: T) => HTMLElement} rowOf
 * @param {boolean} isOpen
 * @param {string} [heading]
 * @returns {HTMLElement | false}
 */
function group(title, items, rowOf, isOpen, heading = `${number(items.length)} ${title}`) {
  const rows = h('div');
  const more = button(() => add(moreRows), { class: 'link' });
  /** @type {(count: number) => void} */
  const add = count => {
    rows.append(...items.slice(rows.children.length, rows.children.length + count).map(rowOf));
    const left = items.length - rows.children.length;
    more.textContent = left > moreRows ? `Show ${moreRows} of ${number(left)} more` : `Show ${left} more`;
    more.hidden = left === 0;
  };
  add(firstRows);
  const summary = h('summary', {}, heading);
  return items.length > 0 && h('details', { class: 'plan-group', 'data-kind': title, open: isOpen }, summary, rows, more);
}

/** @type {(key: string, remark?: string) => HTMLElement} */
const plainRow = (key, remark = '') => h('div', { class: 'plan-row' }, h('span', { class: 'mono' }, show(key)), h('small', {}, remark));

/**
 * @param {Change} change
 * @param {Plan} plan
 * @returns {Promise<HTMLElement>}
 */
async function differencesOf({ key, before, after }, { valuesAt }) {
  const old = before && valuesAt ? await read(key, valuesAt) : before;
  return showValueChanges(key, old?.value, after?.value);
}

/** @type {(change: Change) => string} */
function remarkOn({ before, after }) {
  if (after?.lease) return before && before.lease !== after.lease ? 'another lease' : 'with lease';
  return after && before?.lease ? 'loses its lease' : '';
}

/**
 * A key that opens to its differences.
 * @param {Change} change
 * @param {Plan} plan
 * @returns {HTMLElement}
 */
function changeRow(change, plan) {
  const remark = h('small', {}, [remarkOn(change), change.author && `by ${show(encode(change.author))}`].filter(Boolean).join(', '),
    change.dated !== undefined && timeOfRevision(change.dated));
  const row = h('details', {}, h('summary', { class: 'plan-row' }, h('span', { class: 'mono' }, show(change.key)), remark));
  row.addEventListener('toggle', async () => {
    row.append(await differencesOf(change, plan).catch(failure => h('p', { class: 'problem' }, messageOf(failure))));
  }, { once: true });
  return row;
}

/** @type {(kind: string, note: import('./plan.js').Note) => HTMLElement | false} */
function noteGroup(kind, { text, count, keys }) {
  const shown = count > keys.length ? `, the first ${number(keys.length)} are listed` : '';
  return group(kind, keys, key => plainRow(key), true, `${text} (${number(count)}${shown})`);
}

/** @type {(label: string, state: import('./undo-calls.js').State) => HTMLElement} */
const pointLine = (label, { point }) => h('p', { class: 'hint point' }, `${label} `, h('span', { class: 'mono' }, point),
  button(() => copy(point), { icon: 'copy', title: 'Copy the point. Each field for a time takes it, and so does tenetctl', class: 'quiet' }));

/** @type {(plan: Plan, isPast: boolean) => { kind: string, items: Change[] }[]} */
const byKind = (plan, isPast) =>
  Object.entries(verbs).map(([kind, verb]) => ({ kind: isPast ? kind : verb, items: plan.steps.flat().filter(change => kindOf(change) === kind) }));

/**
 * The counts of a plan, its notes, and its keys by what happens to them. What may surprise comes first.
 * @param {Plan} plan
 * @param {boolean} isPast Whether it lists what has happened, instead of what would.
 * @returns {HTMLElement}
 */
export function showPlan(plan, isPast) {
  const kinds = byKind(plan, isPast);
  const leftOut = plan.leftOut.reduce((sum, note) => sum + note.count, 0);
  const counts = [...kinds.map(({ kind, items }) => [items.length, kind]), [leftOut, 'left out'], [plan.equal, 'equal']]
    .filter(([count]) => count !== 0)
    .map(([count, kind]) => `${number(count)} ${kind}`);
  const list = h('div', { class: 'plan-list' },
    [...plan.warnings ?? [], ...plan.leftOut].map(note => noteGroup('note', note)),
    kinds.map(({ kind, items }) => group(kind, items, change => changeRow(change, plan), true)));
  return h('div', { class: 'plan' },
    h('p', {}, h('strong', { class: 'plan-counts' }, counts.join(', ') || 'No keys')),
    plan.notes.map(note => h('p', { class: 'hint' }, note)),
    list.children.length > 0 && list,
    plan.from && pointLine(isPast ? 'Since the point' : 'Point before the first undone change:', plan.from));
}

/**
 * What one revision did. A few keys show their values at once.
 * @param {Plan & { from: import('./undo-calls.js').State }} plan
 * @returns {HTMLElement}
 */
export function showDifference(plan) {
  /** @type {(change: Change) => HTMLElement} */
  const rowOf = ({ key, before, after }) => Object.assign(changeRow({ key, before, after }, plan), { open: plan.steps.length <= 3 });
  const rows = plan.steps.length === 1 ? plan.steps[0].map(rowOf) : byKind(plan, true).map(({ kind, items }) => group(kind, items, rowOf, true));
  return h('div', { class: 'plan' },
    plan.steps.length > 0 && h('div', { class: 'plan-list' }, rows),
    plan.equal > 0 && h('p', { class: 'hint' }, `Written again with the same value: ${keysText(plan.equal)}.`),
    pointLine('Point before this change:', plan.from));
}

/**
 * What became of each key of a run that did not go through.
 * @param {import('./plan-sending.js').SentPlan} run
 * @returns {HTMLElement}
 */
export function showAccount({ plan, done, skipped, uncertain, waiting }) {
  /** @type {(step: import('./plan.js').Step) => HTMLElement} */
  const rowOf = ([first, second]) => plainRow(first.key, second ? `with ${show(second.key)}` : '');
  return h('div', { class: 'plan' },
    h('p', {}, h('strong', { class: 'plan-counts' }, `${number(done.size)} of ${number(plan.steps.length)} done`)),
    h('div', { class: 'plan-list' },
      [...new Set(skipped.values())].map(reason => group(reason.replace(/^S/, 's'), plan.steps.filter(step => skipped.get(step) === reason), rowOf, true)),
      group('not confirmed, so perhaps done', [...uncertain], rowOf, true),
      group('done', [...done.keys()], rowOf, false),
      group('not done', waiting, rowOf, false)));
}
