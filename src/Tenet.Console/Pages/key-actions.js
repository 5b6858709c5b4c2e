import { call, codes, isUnchanged, put, range, read, remove, transact } from './api.js';
import { encode, endOfPrefix, number, show, typed } from './bytes.js';
import { ask, download, field, h, tell, tellProblem } from './dom.js';
import { readEntries, writeEntries } from './entries.js';

// Undo reads the deleted keys from the history and writes them again, which takes long for very many.
const undoneMax = 20_000;

/** Parts of [{ key, value }] that fit into a transaction: etcd takes 128 operations and 1.5 MiB unless told otherwise. */
function* partsOf(entries) {
  let part = [];
  let bytes = 0;
  for (const one of entries) {
    // A comparison repeats the key.
    const size = 2 * one.key.length + one.value.length + 100;
    if (part.length === 100 || (part.length > 0 && bytes + size > 1_000_000)) {
      yield part;
      part = [];
      bytes = 0;
    }
    part.push(one);
    bytes += size;
  }
  if (part.length > 0) yield part;
}

const keyInput = value => h('input', { class: 'mono', value, required: true, autofocus: true, spellcheck: 'false', autocapitalize: 'off', 'aria-label': 'Key' });

/** Asks for a new key. Resolves to the key that was created. */
export function newKey(prefix) {
  const key = keyInput(show(prefix));
  const value = h('textarea', { class: 'mono', rows: '8', spellcheck: 'false' });
  const ttl = h('input', { type: 'number', min: '1', placeholder: 'none' });
  return ask({
    title: 'New key',
    body: [field('Key', key), field('Value', value), field('Ends after (seconds)', ttl, 'A lease deletes the key when this time is over.')],
    yes: 'Create',
    submit: async () => {
      const bytes = typed(key.value);
      const lease = ttl.value ? (await call('lease/grant', { TTL: ttl.value })).ID : undefined;
      if (!await transact([isUnchanged(bytes, 0)], [put(bytes, encode(value.value), lease ? { lease } : {})])) throw new Error('This key exists already.');
      return bytes;
    },
  });
}

/** Copies or moves a key. Resolves to its new name. */
export function moveKey(record, isMoved) {
  const to = keyInput(show(record.key));
  return ask({
    title: isMoved ? 'Move the key' : 'Copy the key',
    body: [field('To', to)],
    yes: isMoved ? 'Move' : 'Copy',
    submit: async () => {
      const key = typed(to.value);
      const lease = record.lease ? { lease: record.lease } : {};
      const isDone = await transact(
        [isUnchanged(record.key, record.revision), ...key === record.key ? [] : [isUnchanged(key, 0)]],
        key === record.key ? [] : [put(key, record.value, lease), ...isMoved ? [remove(record.key)] : []]);
      if (!isDone) throw new Error(await read(key) ? `${show(key)} exists already.` : 'Somebody has changed this key meanwhile.');
      return key;
    },
  });
}

/** All keys with a prefix, page by page at one revision. */
async function* pagesOf(prefix, revision = 0) {
  const end = endOfPrefix(prefix);
  for (let from = prefix; ;) {
    const page = await range(from, { end, limit: 1000, revision });
    revision ||= page.revision;
    yield page;
    if (!page.more) return;
    from = page.records.at(-1).key + '\0';
  }
}

const prefixField = prefix => h('input', { class: 'mono', value: show(prefix), autofocus: true, spellcheck: 'false', placeholder: 'all keys' });

export function exportPrefix(place, format, revision) {
  const prefix = prefixField(place);
  return ask({
    title: `Export as ${format.toUpperCase()}`,
    body: [field('Keys that begin with', prefix), h('p', { class: 'hint' }, `The file has the keys and values as they were at revision ${number(revision)}.`)],
    yes: 'Export',
    submit: async () => {
      const records = [];
      for await (const page of pagesOf(typed(prefix.value), revision)) records.push(...page.records);
      download(`keys.${format}`, writeEntries(records, format));
      tell(`Exported ${number(records.length)} keys`);
      return true;
    },
  });
}

/** Asks for a file and writes its keys. Resolves to true if something was written. */
export function importKeys() {
  const file = h('input', { type: 'file', accept: '.json,.yaml,.yml', required: true });
  const replaces = h('input', { type: 'checkbox' });
  const progress = h('p', { class: 'hint' });
  return ask({
    title: 'Import keys',
    body: [field('JSON or YAML: keys with their values', file), h('label', { class: 'check' }, replaces, ' Replace keys that exist'),
      h('p', { class: 'hint' }, 'The file has no leases: keys that had one stay until somebody deletes them.'), progress],
    yes: 'Import',
    submit: async () => {
      const entries = readEntries(await file.files[0].text());
      const write = part => transact(replaces.checked ? [] : part.map(one => isUnchanged(one.key, 0)), part.map(one => put(one.key, one.value)));
      let done = 0;
      let written = 0;
      for (const part of partsOf(entries)) {
        if (await write(part)) written += part.length;
        else for (const one of part) written += await write([one]) ? 1 : 0;
        done += part.length;
        progress.textContent = `${number(done)} of ${number(entries.length)}`;
      }
      tell(`Imported ${number(written)} keys${written < entries.length ? `; ${number(entries.length - written)} existed and were left as they are` : ''}`);
      return written > 0;
    },
  });
}

/** Deletes all keys with a prefix. `changed` is called when the deletion has been undone. */
export async function deletePrefix(place, changed) {
  const prefix = prefixField(place);
  const count = h('strong');
  /** The prefix that the number on the screen belongs to. */
  let counted = null;
  const recount = async () => {
    const bytes = typed(prefix.value);
    counted = null;
    count.textContent = '…';
    try {
      const found = await range(bytes, { end: endOfPrefix(bytes), count_only: true });
      if (bytes !== typed(prefix.value)) return;
      counted = bytes;
      count.textContent = number(found.count);
    } catch (failure) {
      tellProblem(failure);
    }
  };
  prefix.addEventListener('input', recount);
  recount();
  return ask({
    title: 'Delete keys',
    isDangerous: true,
    body: [field('Keys that begin with', prefix), h('p', {}, 'This deletes ', count, ` keys. Up to ${number(undoneMax)} can be brought back with "Undo" right after.`)],
    yes: 'Delete',
    submit: async () => {
      const bytes = typed(prefix.value);
      if (bytes !== counted) throw new Error('Wait until the keys are counted.');
      const end = endOfPrefix(bytes);
      const answer = await call('kv/deleterange', { key: btoa(bytes || '\0'), range_end: btoa(end) });
      const before = Number(answer.header.revision) - 1;
      const deleted = Number(answer.deleted ?? 0);
      tell(`Deleted ${number(deleted)} keys`, deleted > 0 && deleted <= undoneMax ? { text: 'Undo', run: async () => { await bringBack(bytes, before); changed(); } } : undefined);
      return deleted > 0;
    },
  });
}

/** Writes again what the store had at a revision. Keys that exist again are left as they are. */
async function bringBack(prefix, revision) {
  let count = 0;
  const write = async records => {
    try {
      return await transact(records.map(one => isUnchanged(one.key, 0)), records.map(one => put(one.key, one.value, one.lease ? { lease: one.lease } : {})));
    } catch (failure) {
      // A key whose lease has ended since would be gone by now too.
      if (failure.code === codes.notFound) return 0;
      throw failure;
    }
  };
  for await (const page of pagesOf(prefix, revision)) {
    for (const part of partsOf(page.records)) {
      if (await write(part)) count += part.length;
      else for (const one of part) count += await write([one]) ? 1 : 0;
    }
  }
  tell(`Brought back ${number(count)} keys`);
}
