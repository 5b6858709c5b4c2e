// A plan says what an action would do to each key, and what each key was when the plan was made.

import { user } from './api.js';
import { show } from './bytes.js';
import { keysText } from './key-scope.js';
import { mayWrite } from './rights.js';

/** @typedef {import('./readable.js').Stored} Stored */
/** @typedef {{ value: string, lease: string }} Content */

/**
 * @typedef {object} Change
 * @property {string} key
 * @property {Stored | null} before Null if the key does not exist.
 * @property {Content | null} after Null if the key is to be deleted.
 * @property {number} [dated] The revision whose time the preview shows.
 * @property {string} [author]
 */

/** @typedef {Change[]} Step Changes that are written in one transaction or not at all, such as the two halves of a move. */

/**
 * @typedef {object} Plan
 * @property {Step[]} steps
 * @property {number} equal How many keys need no change.
 * @property {Note[]} leftOut
 * @property {Note[]} [warnings]
 * @property {string[]} notes
 * @property {number} [valuesAt] If `before` lacks values and leases: the revision that has them.
 * @property {boolean} [isEverything] Whether it deletes all keys that the user can see.
 * @property {import('./key-scope.js').Scope} [scope] With `valuesAt`: where the keys are.
 * @property {number} [revision] The revision at which the server made it.
 * @property {import('./undo-calls.js').State} [from] The state before the changes that it shows or undoes.
 * @property {string} [controllers] Why Kubernetes' controllers must be stopped first.
 */

/** @typedef {{ name: string, text: string, count: number, keys: string[] }} Note Something to say about some keys. It may name only the first. */

/** @typedef {'new' | 'changed' | 'deleted'} Kind */

/** @type {(change: Change) => Kind} */
export function kindOf({ before, after }) {
  if (!after) return 'deleted';
  return before ? 'changed' : 'new';
}

/** @type {(one: Content | null, other: Content | null) => boolean} */
const isSame = (one, other) => one?.value === other?.value && one?.lease === other?.lease;

/**
 * @param {Change[]} changes Those that change nothing count as equal.
 * @param {string[]} [notes]
 * @returns {Plan}
 */
export function planOf(changes, notes = []) {
  const sorted = [...changes].sort((a, b) => a.key < b.key ? -1 : 1);
  return {
    steps: sorted.filter(one => !isSame(one.before, one.after)).map(one => [one]),
    equal: sorted.filter(one => isSame(one.before, one.after)).length,
    leftOut: [],
    notes,
  };
}

/** @type {(notes: Note[]) => Note[]} Makes one of all notes with the same name. */
export const joinNotes = notes => [...new Map(notes.map(note => [note.name, note])).values()].map(note => {
  const keys = notes.flatMap(one => one.name === note.name ? one.keys : []);
  return { ...note, keys, count: keys.length };
});

/**
 * Takes the steps out of a plan that have such a change.
 * @param {Plan} plan
 * @param {(change: Change) => boolean} isLeftOut
 * @param {string} reason
 * @returns {Plan}
 */
export function leaveOut(plan, isLeftOut, reason) {
  const keys = plan.steps.filter(step => step.some(isLeftOut)).flat().map(one => one.key);
  const leftOut = keys.length > 0 ? [{ name: reason, text: `Left out, because ${reason}`, count: keys.length, keys }] : [];
  return { ...plan, steps: plan.steps.filter(step => !step.some(isLeftOut)), leftOut: [...plan.leftOut, ...leftOut] };
}

/**
 * Refuses before anything is written what the member would refuse half way.
 * @param {string[]} keys
 * @returns {void}
 */
export function requireRights(keys) {
  const denied = keys.filter(key => !mayWrite(key));
  if (denied.length > 0) throw new Error(`${user} may not change ${keysText(denied.length)} of these, such as ${show(denied[0])}. Nothing was written.`);
}
