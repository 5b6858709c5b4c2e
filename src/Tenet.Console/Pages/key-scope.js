// The keys that an action is for, and how they are read.

import { call, codes, range, record } from './api.js';
import { decode, endOfPrefix, number, show } from './bytes.js';
import { mayReadAll, readableRange } from './readable.js';

/** @typedef {import('./readable.js').Stored} Stored */
/** @typedef {{ text: string, inValues: boolean }} Search */
/** @typedef {{ prefixes: string[], keys: string[], search?: Search }} Scope No prefix contains another one, or one of the keys. */
/** @typedef {{ signal: AbortSignal, report: (text: string) => void }} Work Something that takes a while: it can be stopped, and says how far it is. */

// What a tab can hold.
const keysMax = 1_000_000;
const bytesMax = 500_000_000;

const pageMax = 5000;
const pageBytes = 2_000_000;

/** @type {(count: number) => string} */
export const keysText = count => count === 1 ? '1 key' : `${number(count)} keys`;

/** @type {(prefix: string) => Scope} */
export const scopeOfPrefix = prefix => ({ prefixes: [prefix], keys: [] });

/** @type {(scope: Scope) => string[]} */
export const notesOnRights = scope =>
  scope.prefixes.every(prefix => mayReadAll(prefix, endOfPrefix(prefix))) ? [] : ['This covers only the keys that you may read.'];

/** @type {(records: Stored[]) => number} */
const bytesOf = records => records.reduce((sum, one) => sum + one.key.length + one.value.length, 0);

/**
 * The same test as the list of keys makes.
 * @param {Stored} stored
 * @param {Search} search
 * @returns {boolean}
 */
function isFound({ key, value }, { text, inValues }) {
  const wanted = text.toLowerCase();
  return show(key).toLowerCase().includes(wanted) || (inValues && (decode(value) ?? value).toLowerCase().includes(wanted));
}

/** Keys that were read, up to what a tab can hold. */
export class Collected {
  /** @type {Stored[]} */
  records = [];
  #bytes = 0;

  /**
   * @param {Stored[]} records
   * @returns {void}
   */
  add(records) {
    for (const one of records) this.records.push(one);
    this.#bytes += bytesOf(records);
    if (this.records.length <= keysMax && this.#bytes <= bytesMax) return;
    throw new Error(`The page handles at most ${number(keysMax)} keys and 500 MB at once. Choose a longer prefix, or use tenetctl.`);
  }
}

/**
 * Reads the keys of a scope at one revision.
 * @param {Scope} scope
 * @param {Work} work
 * @param {{ revision?: number, keysOnly?: boolean }} [options] The revision 0 is the present.
 * @returns {Promise<{ records: Stored[], revision: number }>}
 */
export async function readScope({ prefixes, keys, search }, { signal, report }, { revision = 0, keysOnly = false } = {}) {
  const found = new Collected();
  const options = { keys_only: keysOnly && !search?.inValues, revision, signal };
  let scanned = 0;
  /** @type {(page: import('./readable.js').Page) => void} */
  const take = page => {
    options.revision ||= page.revision;
    found.add(search ? page.records.filter(one => isFound(one, search)) : page.records);
    scanned += page.records.length;
    report(`Reading: ${keysText(scanned)} so far…`);
  };
  for (const prefix of prefixes) {
    let limit = options.keys_only ? pageMax : 50;
    for (let from = prefix, more = true; more;) {
      const page = await readableRange(from, { ...options, end: endOfPrefix(prefix), limit });
      take(page);
      more = page.more;
      from = `${page.records.at(-1)?.key}\0`;
      limit = Math.ceil(Math.min(pageMax, 4 * limit, limit * pageBytes / (bytesOf(page.records) + 1)));
    }
  }
  for (const key of keys) take(await range(key, options));
  // Only a read gives a revision.
  if (prefixes.length > 0 && !options.revision) throw new Error('You may not read any key with this prefix.');
  return { records: found.records, revision: options.revision };
}

/**
 * Reads keys that lie anywhere, many with one request. The request is a transaction, which a read-only console refuses.
 * @param {string[]} keys
 * @param {Work} work
 * @param {{ revision?: number, keysOnly?: boolean }} [options]
 * @returns {Promise<Map<string, Stored>>} The keys that exist.
 */
export async function readKeys(keys, { signal, report }, { revision = 0, keysOnly = false } = {}) {
  const found = new Collected();
  for (let at = 0, most = 100; at < keys.length;) {
    const success = keys.slice(at, at + most).map(key => ({ request_range: { key: btoa(key), revision, keys_only: keysOnly } }));
    try {
      /** @type {{ responses: { response_range: { kvs?: object[] } }[] }} */
      const { responses } = await call('kv/txn', { success }, signal);
      found.add(responses.flatMap(response => (response.response_range.kvs ?? []).map(record)));
      at += success.length;
    } catch (failure) {
      if (success.length === 1 || !isTooLarge(failure)) throw failure;
      most = Math.ceil(success.length / 2);
    }
    report(`Reading: ${number(at)} of ${keysText(keys.length)}…`);
  }
  return new Map(found.records.map(one => [one.key, one]));
}

/** @type {(failure: unknown) => number | undefined} */
export const codeOf = failure => /** @type {{ code?: number }} */ (failure).code;

/** @type {(failure: unknown) => string} */
export const messageOf = failure => /** @type {Error} */ (failure).message;

/** @type {(failure: unknown) => boolean} Whether a member refused a transaction for its size, before it did anything. */
const isTooLarge = failure => /too many operations|request is too large|larger than max/.test(messageOf(failure));

/** @type {(failure: unknown) => boolean} */
export const isCompacted = failure => codeOf(failure) === codes.outOfRange && messageOf(failure).includes('compacted');
