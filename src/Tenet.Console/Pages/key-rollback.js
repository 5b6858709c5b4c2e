// What has changed since a time, and the way back to it.

import { number, show, typed } from './bytes.js';
import { field, h } from './dom.js';
import { bytesInput } from './key-fields.js';
import { readPast } from './key-past.js';
import { notesOnRights, readScope, scopeOfPrefix } from './key-scope.js';
import { changesBetween, planOf } from './plan.js';
import { openPlan } from './plan-dialog.js';
import { mayWriteSome } from './rights.js';
import { recentTime, timesOf, timeText } from './times.js';

/** @typedef {import('./key-scope.js').Scope} Scope */
/** @typedef {import('./key-scope.js').Work} Work */
/** @typedef {import('./readable.js').Stored} Stored */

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
  const hint = hasTimes ? 'Such as 5m, 14:05, 2026-03-01 14:05, or a revision' : 'A revision. This cluster does not know their times.';
  return { element: field(label, input, hint), input, question: hasTimes ? 'Enter a time or a revision.' : 'Enter a revision.' };
}

/**
 * @param {Scope} scope
 * @param {string} when
 * @param {Work} work
 * @returns {Promise<{ past: Stored[], now: Stored[], revision: number, notes: string[] }>}
 */
async function readBoth(scope, when, work) {
  const { records, revision, isArchived } = await readPast(scope, when, work);
  const now = await readScope(scope, work);
  const time = (await timesOf([revision])).get(revision);
  const compared = `Revision ${number(revision)}${time ? ` (written ${timeText(time)})` : ''} is compared with the present, revision ${number(now.revision)}.`;
  const notes = [compared, ...isArchived ? ['The past values come from the archive.'] : [], ...notesOnRights(scope)];
  return { past: records, now: now.records, revision, notes };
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
    make: async work => {
      const scope = scopeOf();
      if (!scope) return 'Enter the beginning of the keys to roll back.';
      if (!moment.input.value.trim()) return moment.question;
      const { past, now, notes } = await readBoth(scope, moment.input.value, work);
      return planOf(changesBetween(now, past).map(change => ({ ...change, dated: change.before?.revision })), notes);
    },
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
      const { past, now, revision, notes } = await readBoth(scopeOfPrefix(typed(prefix.value)), moment.input.value, work);
      if (!work.signal.aborted) shown = String(revision);
      return planOf(changesBetween(past, now).map(change => ({ ...change, dated: change.after?.revision })), notes);
    },
    next: mayWriteSome() && { text: 'Roll back…', run: () => rollBackPrefix(typed(prefix.value), shown || moment.input.value) },
  });
}
