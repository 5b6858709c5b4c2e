// A plan says what an action would do to each key, and what each key was when the plan was made.

import { call, user } from './api.js';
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
 */

/** @typedef {Change[]} Step Changes that are written in one transaction or not at all, such as the two halves of a move. */

/**
 * @typedef {object} Plan
 * @property {Step[]} steps
 * @property {string[]} equal The keys that need no change.
 * @property {{ key: string, reason: string }[]} leftOut
 * @property {string[]} notes
 * @property {number} [valuesAt] If `before` lacks values and leases: the revision that has them.
 * @property {boolean} [isEverything] Whether it deletes all keys that the user can see.
 * @property {number} [endedLeases] How many keys had a lease that has ended.
 */

/** @typedef {'new' | 'changed' | 'deleted'} Kind */

/** @type {(change: Change) => Kind} */
export function kindOf({ before, after }) {
  if (!after) return 'deleted';
  return before ? 'changed' : 'new';
}

/** @type {(one: Content | null, other: Content | null) => boolean} */
export const isSame = (one, other) => one?.value === other?.value && one?.lease === other?.lease;

/**
 * @param {Change[]} changes Those that change nothing count as equal.
 * @param {string[]} [notes]
 * @returns {Plan}
 */
export function planOf(changes, notes = []) {
  const sorted = [...changes].sort((a, b) => a.key < b.key ? -1 : 1);
  return {
    steps: sorted.filter(one => !isSame(one.before, one.after)).map(one => [one]),
    equal: sorted.filter(one => isSame(one.before, one.after)).map(one => one.key),
    leftOut: [],
    notes,
  };
}

/**
 * @param {Stored[]} from
 * @param {Stored[]} to
 * @returns {{ key: string, before: Stored | null, after: Stored | null }[]} A change for each key of either state.
 */
export function changesBetween(from, to) {
  const before = new Map(from.map(one => [one.key, one]));
  const after = new Map(to.map(one => [one.key, one]));
  return [...new Set([...before.keys(), ...after.keys()])].map(key => ({ key, before: before.get(key) ?? null, after: after.get(key) ?? null }));
}

/**
 * Takes the steps out of a plan that have such a change.
 * @param {Plan} plan
 * @param {(change: Change) => boolean} isLeftOut
 * @param {string} reason
 * @returns {Plan}
 */
export function leaveOut(plan, isLeftOut, reason) {
  const leftOut = plan.steps.filter(step => step.some(isLeftOut)).flat().map(({ key }) => ({ key, reason }));
  return { ...plan, steps: plan.steps.filter(step => !step.some(isLeftOut)), leftOut: [...plan.leftOut, ...leftOut] };
}

/**
 * A key whose lease has ended would be gone by itself. Without its lease it would stay for ever, as a lock that nobody releases, so it is left out.
 * @param {Plan} plan
 * @param {boolean} dropsLeases Whether such keys are written without a lease instead.
 * @param {import('./key-scope.js').Work} work
 * @returns {Promise<Plan>}
 */
export async function settleLeases(plan, dropsLeases, { signal, report }) {
  const leased = plan.steps.flat().filter(({ before, after }) => after?.lease && after.lease !== before?.lease);
  const ended = new Set();
  for (const ID of new Set(leased.map(one => one.after?.lease))) {
    report('Looking for leases that have ended…');
    const { TTL = 0 } = await call('lease/timetolive', { ID }, signal);
    if (Number(TTL) < 0) ended.add(ID);
  }
  /** @type {(change: Change) => boolean} */
  const hasEnded = change => ended.has(change.after?.lease);
  const endedLeases = leased.filter(hasEnded).length;
  if (endedLeases === 0) return plan;
  if (!dropsLeases) {
    const note = `Left out: ${keysText(endedLeases)} whose lease has ended.`;
    return { ...leaveOut(plan, hasEnded, 'its lease has ended'), endedLeases, notes: [...plan.notes, note] };
  }
  const steps = plan.steps.map(step => step.map(one => one.after && hasEnded(one) ? { ...one, after: { value: one.after.value, lease: '' } } : one));
  return { ...plan, steps, endedLeases, notes: [...plan.notes, `Written without a lease, to stay until deleted: ${keysText(endedLeases)}.`] };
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
