// Import and export. The server reads and writes the files, with the code of "tenetctl import" and "export".

import { send } from './api.js';
import { number, typed } from './bytes.js';
import { ask, download, field, h, tell } from './dom.js';
import { bytesInput, checkbox, searchChoice } from './key-fields.js';
import { keysText, notesOnRights, readKeys, readScope } from './key-scope.js';
import { leaveOut, planOf, requireRights } from './plan.js';
import { openPlan } from './plan-dialog.js';

/** @typedef {import('./key-scope.js').Scope} Scope */
/** @typedef {import('./key-scope.js').Work} Work */
/** @typedef {{ key: string, value?: string }} Entry Both are in base64. */

// A member takes 4 MiB in a request.
const partBytes = 1_000_000;
const partKeys = 10_000;

/**
 * @param {import('./readable.js').Stored[]} records
 * @returns {Entry[][]} At least one part.
 */
function partsOf(records) {
  /** @type {Entry[][]} */
  const parts = [[]];
  let bytes = 0;
  for (const { key, value } of records) {
    const { length } = parts[parts.length - 1];
    const size = key.length + value.length;
    if (length === partKeys || (length > 0 && bytes + size > partBytes)) {
      parts.push([]);
      bytes = 0;
    }
    parts[parts.length - 1].push({ key: btoa(key), value: btoa(value) });
    bytes += size;
  }
  return parts;
}

/**
 * @param {Scope} scope
 * @param {'json' | 'yaml'} format
 * @param {number} wanted The revision, or 0 for the present.
 * @param {Work} work
 * @returns {Promise<void>}
 */
async function saveFile(scope, format, wanted, work) {
  const { records, revision } = await readScope(scope, work, { revision: wanted });
  const parts = partsOf(records);
  const pieces = [];
  for (const [i, entries] of parts.entries()) {
    work.report(`Writing the file: part ${i + 1} of ${parts.length}…`);
    const query = `format=${format}${i > 0 ? '&continued=1' : ''}${i < parts.length - 1 ? '&more=1' : ''}`;
    pieces.push(await (await send(`console/files/write?${query}`, JSON.stringify({ entries }), work.signal)).blob());
  }
  download(`keys.${format}`, ...pieces);
  tell([`Exported ${keysText(records.length)} at revision ${number(revision)}.`, ...notesOnRights(scope)].join(' '));
}

/**
 * @param {'json' | 'yaml'} format
 * @param {number} revision
 * @param {HTMLElement[]} fields
 * @param {() => Scope} scopeOf
 * @returns {Promise<void>}
 */
async function openExport(format, revision, fields, scopeOf) {
  const stop = new AbortController();
  const progress = h('p', { class: 'hint' }, `The file has the keys and values as they ${revision ? `were at revision ${number(revision)}` : 'are now'}.`);
  /** @type {Work} */
  const work = { signal: stop.signal, report: text => { progress.textContent = text; } };
  const submit = () => saveFile(scopeOf(), format, revision, work);
  await ask({ title: `Export as ${format.toUpperCase()}`, body: [...fields, progress], yes: 'Export', submit });
  stop.abort();
}

/**
 * @param {string} place
 * @param {'json' | 'yaml'} format
 * @param {number} revision 0 for the present.
 * @param {import('./key-scope.js').Search} [search]
 * @returns {Promise<void>}
 */
export function exportPrefix(place, format, revision, search) {
  const prefix = bytesInput(place, { autofocus: true, placeholder: 'all keys' });
  const follows = search && searchChoice(search);
  const fields = [field('Keys that begin with', prefix), ...follows ? [follows.element] : []];
  return openExport(format, revision, fields, () => ({ prefixes: [typed(prefix.value)], keys: [], search: follows?.input.checked ? search : undefined }));
}

/** @type {(scope: Scope, format: 'json' | 'yaml', revision: number) => Promise<void>} */
export const exportSelection = (scope, format, revision) => openExport(format, revision, [], () => scope);

/**
 * A key that exists keeps its lease, as it does when it is edited.
 * @param {{ entries: Entry[], notes: string[] }} file
 * @param {string} prefix
 * @param {boolean} replaces
 * @param {Work} work
 * @returns {Promise<import('./plan.js').Plan>}
 */
async function planImport({ entries, notes }, prefix, replaces, work) {
  const keys = entries.map(entry => prefix + atob(entry.key));
  requireRights(keys);
  const existing = await readKeys(keys, work);
  const plan = planOf(keys.map((key, i) => {
    const before = existing.get(key) ?? null;
    return { key, before, after: { value: atob(entries[i].value ?? ''), lease: before?.lease ?? '' } };
  }), notes);
  return replaces ? plan : leaveOut(plan, change => change.before !== null, 'they exist with another value');
}

/** @returns {void} */
export function importKeys() {
  const choices = [['', 'Choose…'], ['text', 'Keep as written'], ['bytes', 'Decode: the file is an earlier export']];
  const base64 = h('select', {}, choices.map(([value, text]) => h('option', { value }, text)));
  const base64Field = field('Values that begin with "base64:"', base64);
  const forgetChoice = () => {
    base64.value = '';
    base64Field.hidden = true;
  };
  // No filter by extension could match names such as .env.production.
  const picker = h('input', { type: 'file', input: forgetChoice });
  // A browser does not tell if the same file is chosen again, as it is after a correction.
  picker.addEventListener('click', () => {
    picker.value = '';
    picker.dispatchEvent(new Event('input', { bubbles: true }));
  });
  const prefix = bytesInput('', { placeholder: 'nothing' });
  const replaces = checkbox('Replace keys that exist', true);
  forgetChoice();
  openPlan({
    title: 'Import keys',
    fields: [field('JSON, YAML, .env or Consul export', picker), field('Put before each key', prefix), base64Field, replaces.element],
    make: async work => {
      const [file] = picker.files;
      if (!file) return 'Choose a file. Nothing is written before you have seen what changes.';
      const query = new URLSearchParams({ name: file.name, ...base64.value && { base64: base64.value } });
      const bytes = await file.arrayBuffer().catch(() => { throw new Error('The file has changed or cannot be read. Choose it again.'); });
      const response = await send(`console/files/read?${query}`, bytes, work.signal).catch((/** @type {{ option?: string }} */ failure) => {
        if (failure.option === 'base64') base64Field.hidden = false;
        throw failure;
      });
      return planImport(await response.json(), typed(prefix.value), replaces.input.checked, work);
    },
    yes: 'Import',
    done: 'Imported',
  });
}
