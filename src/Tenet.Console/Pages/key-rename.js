import { show, typed } from './bytes.js';
import { field } from './dom.js';
import { bytesInput } from './key-fields.js';
import { notesOnRights, readKeys, readScope, scopeOfPrefix } from './key-scope.js';
import { requireRights } from './plan.js';
import { openPlan } from './plan-dialog.js';

/**
 * Each key is written and deleted in one transaction, so it has exactly one name at any moment.
 * @param {string} from
 * @param {string} to
 * @param {import('./key-scope.js').Work} work
 * @returns {Promise<import('./plan.js').Plan>}
 */
async function planRename(from, to, work) {
  const scope = scopeOfPrefix(from);
  const { records } = await readScope(scope, work);
  const targets = records.map(one => to + one.key.slice(from.length));
  const sources = new Set(records.map(one => one.key));
  const clash = targets.find(key => sources.has(key));
  if (clash !== undefined) throw new Error(`${show(clash)} would be both an old and a new name. Rename in two steps, by way of another folder.`);
  requireRights(targets);
  const existing = await readKeys(targets, work);
  const steps = records.map((source, i) => [
    { key: source.key, before: source, after: null },
    { key: targets[i], before: existing.get(targets[i]) ?? null, after: source },
  ]);
  const notes = [...notesOnRights(scope), 'The keys keep their values and leases. Their history stays under the old names.'];
  if (from.at(-1) !== to.at(-1) && /\W$/.test(from)) notes.push(`The old name ends with "${show(from.slice(-1))}", and the new one does not.`);
  if (existing.size > 0) notes.push('The keys listed as changed exist already, and are overwritten.');
  return { steps, equal: 0, leftOut: [], notes };
}

/**
 * @param {string} folder
 * @param {(to: string) => void} renamed
 * @returns {void}
 */
export function renameFolder(folder, renamed) {
  const name = bytesInput(folder, { autofocus: true });
  openPlan({
    title: `Rename ${show(folder)}`,
    fields: [field('New name', name)],
    make: async work => ['', folder].includes(typed(name.value)) ? 'Enter the new name.' : planRename(folder, typed(name.value), work),
    yes: 'Rename',
    done: 'Renamed',
    completed: () => renamed(typed(name.value)),
  });
}
