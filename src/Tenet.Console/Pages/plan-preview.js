import { read } from './api.js';
import { number, show } from './bytes.js';
import { button, h } from './dom.js';
import { messageOf } from './key-scope.js';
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
 * @returns {HTMLElement | false}
 */
function group(title, items, rowOf, isOpen) {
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
  const summary = h('summary', {}, `${number(items.length)} ${title}`);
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
  return showValueChanges(old?.value, after?.value);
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
  const remark = h('small', {}, remarkOn(change), change.dated !== undefined && timeOfRevision(change.dated));
  const row = h('details', {}, h('summary', { class: 'plan-row' }, h('span', { class: 'mono' }, show(change.key)), remark));
  row.addEventListener('toggle', async () => {
    row.append(await differencesOf(change, plan).catch(failure => h('p', { class: 'problem' }, messageOf(failure))));
  }, { once: true });
  return row;
}

/**
 * The counts of a plan, its notes, and its keys by what happens to them.
 * @param {Plan} plan
 * @param {boolean} isPast Whether it lists what has happened, instead of what would.
 * @returns {HTMLElement}
 */
export function showPlan(plan, isPast) {
  const changes = plan.steps.flat();
  const kinds = Object.entries(verbs).map(([kind, verb]) => ({ kind: isPast ? kind : verb, items: changes.filter(change => kindOf(change) === kind) }));
  const counts = [...kinds, { kind: 'left out', items: plan.leftOut }, { kind: 'equal', items: plan.equal }]
    .filter(({ items }) => items.length > 0)
    .map(({ kind, items }) => `${number(items.length)} ${kind}`);
  const list = h('div', { class: 'plan-list' },
    kinds.map(({ kind, items }) => group(kind, items, change => changeRow(change, plan), true)),
    group('left out', plan.leftOut, ({ key, reason }) => plainRow(key, reason), true),
    group('equal', plan.equal, key => plainRow(key), false));
  return h('div', { class: 'plan' },
    h('p', {}, h('strong', { class: 'plan-counts' }, counts.join(', ') || 'No keys')),
    plan.notes.map(note => h('p', { class: 'hint' }, note)),
    counts.length > 0 && list);
}

/**
 * What became of each key of a run that did not go through.
 * @param {import('./plan-run.js').PlanRun} run
 * @returns {HTMLElement}
 */
export function showAccount(run) {
  const lists = [
    { title: 'changed by somebody else and left alone', steps: run.overtaken },
    { title: 'not confirmed, so perhaps done', steps: run.uncertain },
    { title: 'done', steps: run.done.map(one => one.step) },
    { title: 'not done', steps: run.waiting },
  ];
  /** @type {(step: import('./plan.js').Step) => HTMLElement} */
  const rowOf = ([first, second]) => plainRow(first.key, second ? `with ${show(second.key)}` : '');
  return h('div', { class: 'plan' },
    h('p', {}, h('strong', { class: 'plan-counts' }, `${number(run.done.length)} of ${number(run.plan.steps.length)} done`)),
    h('div', { class: 'plan-list' }, lists.map(({ title, steps }, i) => group(title, steps, rowOf, i < 2))));
}
