import { typed } from './bytes.js';
import { field } from './dom.js';
import { bytesInput, searchChoice } from './key-fields.js';
import { notesOnRights, readScope } from './key-scope.js';
import { planOf } from './plan.js';
import { openPlan } from './plan-dialog.js';
import { readableRange } from './readable.js';

/** @typedef {import('./key-scope.js').Scope} Scope */

/**
 * Values are not read, so a deletion that frees a full store needs no memory for them.
 * @param {Scope} scope
 * @param {import('./key-scope.js').Work} work
 * @returns {Promise<import('./plan.js').Plan>}
 */
async function planDeletion(scope, work) {
  const { records, revision } = await readScope(scope, work, { keysOnly: true });
  const { count } = await readableRange('', { end: '\0', count_only: true, revision, signal: work.signal });
  const notes = [...notesOnRights(scope), 'Undo can bring them back until the history is compacted. After that it needs an archive.'];
  const plan = planOf(records.map(before => ({ key: before.key, before, after: null })), records.length > 0 ? notes : []);
  return { ...plan, scope, valuesAt: revision, isEverything: count === records.length };
}

/**
 * Deletes the keys with a prefix, or those of them that a search finds. One of the two is needed.
 * @param {string} place
 * @param {import('./key-scope.js').Search} [search]
 * @returns {void}
 */
export function deleteKeys(place, search) {
  const prefix = bytesInput(place, { autofocus: true });
  const follows = search && searchChoice(search);
  openPlan({
    title: 'Delete keys',
    fields: [field('Keys that begin with', prefix), follows?.element ?? false],
    make: async work => {
      const scope = { prefixes: [typed(prefix.value)], keys: [], search: follows?.input.checked ? search : undefined };
      return prefix.value || scope.search ? planDeletion(scope, work) : 'Enter the beginning of the keys to delete.';
    },
    yes: 'Delete',
    done: 'Deleted',
  });
}

/**
 * @param {Scope} scope
 * @param {() => void} completed
 * @returns {void}
 */
export function deleteSelection(scope, completed) {
  openPlan({ title: 'Delete the selection', make: work => planDeletion(scope, work), yes: 'Delete', done: 'Deleted', completed });
}
