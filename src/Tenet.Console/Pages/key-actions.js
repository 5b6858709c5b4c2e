import { call, isUnchanged, put, read, remove, transact } from './api.js';
import { encode, show, typed } from './bytes.js';
import { ask, field, h } from './dom.js';
import { checkbox } from './key-fields.js';

const keyInput = value => h('input', { class: 'mono', value, required: true, autofocus: true, spellcheck: 'false', autocapitalize: 'off', 'aria-label': 'Key' });

/** Asks for a new key. Resolves to the key that was created. */
export function newKey(prefix) {
  const key = keyInput(show(prefix));
  const value = h('textarea', { class: 'mono', rows: '8', spellcheck: 'false' });
  const ttl = h('input', { type: 'number', min: '1', placeholder: 'none' });
  return ask({
    title: 'New key',
    body: [field('Key', key), field('Value', value), field('TTL (seconds)', ttl, 'A lease deletes the key when this time is over.')],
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
  const keeps = checkbox(`Keep the lease: the ${isMoved ? 'key' : 'copy'} is deleted when it ends`, isMoved);
  return ask({
    title: isMoved ? 'Move the key' : 'Copy the key',
    body: [field('To', to), record.lease ? keeps.element : null],
    yes: isMoved ? 'Move' : 'Copy',
    submit: async () => {
      const key = typed(to.value);
      const lease = record.lease && keeps.input.checked ? { lease: record.lease } : {};
      const isDone = await transact(
        [isUnchanged(record.key, record.revision), ...key === record.key ? [] : [isUnchanged(key, 0)]],
        key === record.key ? [] : [put(key, record.value, lease), ...isMoved ? [remove(record.key)] : []]);
      if (!isDone) throw new Error(await read(key) ? `${show(key)} exists already.` : 'Somebody has changed this key meanwhile.');
      return key;
    },
  });
}
