// Import and export. The server reads and writes the files, with the code of "tenetctl import" and "export".

import { send } from './api.js';
import { endOfPrefix, number, show, typed } from './bytes.js';
import { ask, download, field, h, tell } from './dom.js';
import { bytesInput, checkbox, searchChoice } from './key-fields.js';
import { keysText, notesOnRights, readKeys, readScope } from './key-scope.js';
import { isLockKey } from './lease-reading.js';
import { leaveOut, planOf, requireRights } from './plan.js';
import { openPlan } from './plan-dialog.js';
import { mayReadAll } from './readable.js';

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

/** @type {(stored: import('./readable.js').Stored) => boolean} Whether Data Protection needs it, as in ProtectionKey.cs. */
const isProtectionKey = ({ key, value }) =>
  (value.startsWith('<revocation version="') && key.includes('revocation-')) || (value.startsWith('<key id="') && key.endsWith(`key-${value.slice(9, 45)}`));

/**
 * An array or a null of a file replaces the key of its name, and all keys below it.
 * @param {string[]} names
 * @param {Work} work
 * @returns {Promise<import('./readable.js').Stored[]>} Those keys.
 */
async function readReplaced(names, work) {
  const prefixes = names.map(name => `${name}/`);
  const hidden = prefixes.find(prefix => !mayReadAll(prefix, endOfPrefix(prefix)));
  if (hidden) throw new Error(`The file replaces all keys that begin with ${show(hidden)}, and you may not read all of them. Nothing was written.`);
  return [...(await readKeys(names, work)).values(), ...(await readScope({ prefixes, keys: [] }, work)).records];
}

/**
 * No file has leases. A key that kept one would expire, and the key of a lock that lost it would hold the lock for ever.
 * @param {{ entries: Entry[], notes: string[], replaced: string[] }} file
 * @param {string} prefix
 * @param {boolean} replaces
 * @param {Work} work
 * @returns {Promise<import('./plan.js').Plan>}
 */
async function planImport({ entries, notes, replaced }, prefix, replaces, work) {
  const wanted = new Map(entries.map(entry => [prefix + atob(entry.key), atob(entry.value ?? '')]));
  requireRights([...wanted.keys()]);
  const existing = await readKeys([...wanted.keys()], work);
  const surplus = replaces ? (await readReplaced(replaced.map(name => prefix + atob(name)), work)).filter(one => !wanted.has(one.key)) : [];
  const plan = planOf([
    ...[...wanted].map(([key, value]) => ({ key, before: existing.get(key) ?? null, after: { value, lease: '' } })),
    ...surplus.map(before => ({ key: before.key, before, after: null })),
  ], notes);
  if (!replaces) return leaveOut(plan, change => change.before !== null, 'they exist, and differ from the file');
  return leaveOut(plan, ({ before, after }) => before !== null && (isLockKey(before) || (!after && isProtectionKey(before))),
    'they belong to locks, elections or Data Protection');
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
