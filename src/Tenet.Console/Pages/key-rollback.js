// What has changed since a time, and the way back to it.

import { number, show, typed } from './bytes.js';
import { field, h } from './dom.js';
import { bytesInput } from './key-fields.js';
import { notesOnRights, scopeOfPrefix } from './key-scope.js';
import { openPlan } from './plan-dialog.js';
import { mayWriteSome } from './rights.js';
import { recentTime, timeText } from './times.js';
import { rangesOf, readPlan } from './undo-calls.js';

/** @typedef {import('./key-scope.js').Scope} Scope */
/** @typedef {import('./key-scope.js').Work} Work */

/**
 * @param {string} label
 * @param {string} when
 * @returns {Promise<{ element: HTMLElement, input: HTMLInputElement, question: string }>}
 */
async function momentField(label, when) {
  const recent = await recentTime();
  const hasTimes = recent !== '';
  const input = h('input', { value: when || recent, autofocus: true, autocomplete: 'off', spellcheck: 'false', 'aria-label': label });
  // Typing replaces the suggested time.
  input.addEventListener('focus', () => input.select(), { once: true });
  const hint = hasTimes ? 'Such as 5m, 14:05, 2026-03-01 14:05, a revision or a point' : 'A revision. This cluster does not know their times.';
  return { element: field(label, input, hint), input, question: hasTimes ? 'Enter a time or a revision.' : 'Enter a revision.' };
}

/**
 * @param {'difference' | 'rollback'} route
 * @param {Scope} scope
 * @param {object} request
 * @param {Work} work
 * @returns {ReturnType<typeof readPlan>}
 */
async function compare(route, scope, request, work) {
  const plan = await readPlan(route, { ...request, ranges: rangesOf(scope) }, work);
  const { revision, time, isArchived } = plan.from;
  const written = time ? ` (written ${timeText(new Date(time))})` : '';
  const compared = `Revision ${number(revision)}${written} is compared with the present, revision ${number(plan.to.revision)}.`;
  return { ...plan, notes: [compared, ...isArchived ? ['The past values come from the archive.'] : [], ...notesOnRights(scope)] };
}

/**
 * Undoes some changes, and keeps what was written since.
 * @param {string} title
 * @param {object} selection
 * @param {string[]} notes
 * @returns {void}
 */
export function undoChanges(title, selection, notes) {
  openPlan({
    title,
    make: async (work, choices) => {
      const plan = await readPlan('rollback', { ...selection, ...choices }, work);
      return { ...plan, notes: [...notes, ...plan.notes] };
    },
    isRollback: true,
    yes: 'Undo',
    done: 'Rolled back',
  });
}

/**
 * @param {string} title
 * @param {HTMLElement | false} scopeField
 * @param {() => Scope | null} scopeOf
 * @param {string} when
 * @returns {Promise<void>}
 */
async function openRollback(title, scopeField, scopeOf, when) {
  const moment = await momentField('Back to', when);
  openPlan({
    title,
    fields: [scopeField, moment.element],
    make: async (work, choices) => {
      const scope = scopeOf();
      if (!scope) return 'Enter the beginning of the keys to roll back.';
      if (!moment.input.value.trim()) return moment.question;
      return compare('rollback', scope, { since: moment.input.value, ...choices }, work);
    },
    isRollback: true,
    yes: 'Roll back',
    done: 'Rolled back',
  });
}

/**
 * @param {string} place
 * @param {string} [when] A time or a revision, as typed.
 * @returns {Promise<void>}
 */
export function rollBackPrefix(place, when = '') {
  const prefix = bytesInput(place);
  return openRollback('Roll back keys', field('Keys that begin with', prefix), () => prefix.value ? scopeOfPrefix(typed(prefix.value)) : null, when);
}

/**
 * @param {Scope} scope One key, or a selection.
 * @param {string} [when]
 * @returns {Promise<void>}
 */
export function rollBackScope(scope, when = '') {
  const isOneKey = scope.keys.length === 1 && scope.prefixes.length === 0;
  return openRollback(`Roll back ${isOneKey ? show(scope.keys[0]) : 'the selection'}`, false, () => scope, when);
}

/**
 * Compares the keys with a prefix with what they were. It writes nothing.
 * @param {string} place
 * @param {string} [when]
 * @returns {Promise<void>}
 */
export async function showChangesSince(place, when = '') {
  const prefix = bytesInput(place, { placeholder: 'all keys' });
  const moment = await momentField('Since', when);
  // "5 minutes ago" means another revision by the time that somebody rolls back.
  let shown = '';
  openPlan({
    title: 'What changed',
    fields: [field('Keys that begin with', prefix), moment.element],
    make: async work => {
      shown = '';
      if (!moment.input.value.trim()) return moment.question;
      const plan = await compare('difference', scopeOfPrefix(typed(prefix.value)), { since: moment.input.value }, work);
      if (!work.signal.aborted) shown = plan.from.point;
      return plan;
    },
    next: mayWriteSome() && { text: 'Roll back…', run: () => rollBackPrefix(typed(prefix.value), shown || moment.input.value) },
  });
}
