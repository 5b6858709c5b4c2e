// What takes the space below a prefix: asked of a member of Tenet, or counted page by page where the server cannot tell.

import { call, codes, range } from './api.js';
import { endOfPrefix } from './bytes.js';
import { mayReadAll, readablePartsOf } from './readable.js';

/** Rows in each list. */
const rowsMax = 50;
const pageBytes = 4_000_000;
const pageKeysMax = 5000;

/**
 * @typedef {object} Row
 * @property {string} name In bytes.
 * @property {boolean} isKey Whether the name is a whole key, and not the prefix of some.
 * @property {boolean} [isCut] Whether the name is only the start of a long key.
 * @property {number} keys
 * @property {number} live
 * @property {number} history
 * @property {number} writes
 */

/**
 * @typedef {object} Space
 * @property {Row} total Its name is the prefix that the rows divide.
 * @property {Row[]} prefixes
 * @property {number} otherPrefixes How many are not listed.
 * @property {Row[]} writtenPrefixes
 * @property {Row[]} largestKeys
 * @property {Row[]} writtenKeys
 * @property {number} revision
 * @property {boolean} isRestricted Whether the user may read only a part.
 * @property {boolean} isPaged Whether it was counted here. History is not known then, and writes are the versions of the keys that exist.
 * @property {boolean} [isMixed] Whether a compaction has made the count go on at a later revision.
 * @property {number} [compacted]
 * @property {Row} [bulk] The longest prefix with a large part of the live bytes.
 * @property {{ file: number, used: number, quota: number, hasAlarm: boolean, countsUse: boolean }} [database] Only root gets it, and what follows.
 * @property {boolean} [hasUpkeep]
 * @property {{ name: string, gap_bytes?: string }[]} [limits] What the member has decided, the nearest limit first.
 * @property {import('./growth.js').Growth} [growth]
 * @property {import('./overview-quotas.js').QuotaFill[]} [quotas]
 */

/** @type {(row?: Record<string, string | undefined>) => Row} */
const rowOf = (row = {}) => ({
  name: atob(row.name ?? ''),
  isKey: Boolean(row.is_key),
  isCut: Boolean(row.is_cut),
  keys: Number(row.keys ?? 0),
  live: Number(row.live_bytes ?? 0),
  history: Number(row.history_bytes ?? 0),
  writes: Number(row.writes ?? 0),
});

/**
 * @param {string} prefix
 * @param {AbortSignal} signal
 * @returns {Promise<Space>}
 */
export async function askSpace(prefix, signal) {
  const answer = await call('tenet/usage/space', { prefix: btoa(prefix), limit: rowsMax }, signal);
  const database = {
    file: Number(answer.database_bytes ?? 0),
    used: Number(answer.database_bytes_in_use ?? 0),
    quota: Number(answer.quota_bytes ?? 0),
    hasAlarm: Boolean(answer.has_no_space_alarm),
    countsUse: Boolean(answer.is_quota_for_bytes_in_use),
  };
  return {
    total: rowOf(answer.total),
    prefixes: (answer.prefixes ?? []).map(rowOf),
    otherPrefixes: Number(answer.other_prefixes ?? 0),
    writtenPrefixes: (answer.most_written_prefixes ?? []).map(rowOf),
    largestKeys: (answer.largest_keys ?? []).map(rowOf),
    writtenKeys: (answer.most_written_keys ?? []).map(rowOf),
    revision: Number(answer.header.revision),
    isRestricted: Boolean(answer.is_restricted),
    isPaged: false,
    compacted: Number(answer.compact_revision ?? 0),
    bulk: answer.bulk && rowOf(answer.bulk),
    database: database.file > 0 ? database : undefined,
    hasUpkeep: answer.has_upkeep,
    limits: answer.decision?.limits,
    growth: answer.growth,
    quotas: answer.quotas,
  };
}

/** The rows with the most of something, in bounded memory. */
class Best {
  /** @type {Row[]} */
  #rows = [];
  #field;

  /** @param {'live' | 'writes'} field */
  constructor(field) {
    this.#field = field;
  }

  /** @param {Row} row */
  add(row) {
    if (this.#rows.push(row) > 20 * rowsMax) this.#rows = this.rows;
  }

  get rows() {
    return this.#rows.sort((a, b) => b[this.#field] - a[this.#field]).slice(0, rowsMax);
  }
}

/** @type {(sum: Row, row: Row) => void} */
function addTo(sum, row) {
  sum.keys += row.keys;
  sum.live += row.live;
  sum.writes += row.writes;
}

/**
 * @param {string} key
 * @param {number} from
 * @returns {string} The key up to the end of the segment that begins there; empty if that segment has no end. A slash at the start of a key ends none.
 */
const folderOf = (key, from) => key.slice(0, key.indexOf('/', Math.max(from, 1)) + 1);

/** Adds up keys that come in their order. The keys of a sub-prefix then come together, so only one sum is open at a time. */
class Tally {
  #prefix;
  #total = rowOf();
  /** @type {Row | null} */
  #open = null;
  #closed = 0;
  #prefixes = new Best('live');
  #writtenPrefixes = new Best('writes');
  #largestKeys = new Best('live');
  #writtenKeys = new Best('writes');

  /** @param {string} prefix */
  constructor(prefix) {
    this.#prefix = prefix;
    this.#total.name = prefix;
  }

  /** @param {{ key: string, value: string, version: number }} record */
  add({ key, value, version }) {
    const row = { name: key, isKey: true, keys: 1, live: key.length + value.length, history: 0, writes: version };
    if (this.#total.keys === 0) this.#total.name = this.#shared(key, key);
    else if (!key.startsWith(this.#total.name)) this.#widen(this.#shared(this.#total.name, key));
    const folder = folderOf(key, this.#total.name.length);
    if (!folder || this.#open?.name !== folder) {
      this.#close();
      this.#open = { ...rowOf(), name: folder || key, isKey: !folder };
    }

    addTo(this.#open, row);
    addTo(this.#total, row);
    this.#largestKeys.add(row);
    this.#writtenKeys.add(row);
  }

  /** Ends the count. */
  finish() {
    this.#close();
    const prefixes = this.#prefixes.rows;
    const lists = { writtenPrefixes: this.#writtenPrefixes.rows, largestKeys: this.#largestKeys.rows, writtenKeys: this.#writtenKeys.rows };
    return { total: this.#total, prefixes, otherPrefixes: this.#closed - prefixes.length, ...lists };
  }

  /** @type {(a: string, b: string) => string} The prefix, followed by the whole segments that two keys share. */
  #shared = (a, b) => {
    let shared = this.#prefix;
    for (let next = folderOf(a, shared.length); next && b.startsWith(next); next = folderOf(a, shared.length)) shared = next;
    return shared;
  };

  /** @param {string} shared Shorter than before, so all keys so far become one row. */
  #widen(shared) {
    this.#open = { ...this.#total, name: folderOf(this.#total.name, shared.length) };
    this.#total.name = shared;
    this.#closed = 0;
    this.#prefixes = new Best('live');
    this.#writtenPrefixes = new Best('writes');
  }

  #close() {
    if (!this.#open) return;
    this.#closed++;
    this.#prefixes.add(this.#open);
    this.#writtenPrefixes.add(this.#open);
    this.#open = null;
  }
}

/**
 * Reads all keys of a prefix with their values, at one revision while that lasts.
 * @param {string} prefix
 * @param {AbortSignal} signal
 * @param {(done: number, all: number) => void} progress Hears how many keys have been read.
 * @returns {Promise<Space>}
 */
export async function countSpace(prefix, signal, progress) {
  const parts = readablePartsOf(prefix, endOfPrefix(prefix));
  const tally = new Tally(prefix);
  let [revision, all, done, isMixed] = [0, 0, 0, false];
  /** @type {(from: string, options: object) => Promise<{ records: import('./readable.js').Stored[], count: number, more: boolean }>} */
  const read = async (from, options) => {
    const page = await range(from, { ...options, revision, signal }).catch((/** @type {{ code?: number }} */ failure) => {
      if (failure.code !== codes.outOfRange || revision === 0) throw failure;
      isMixed = true;
      revision = 0;
      return range(from, { ...options, signal });
    });
    revision ||= page.revision;
    return page;
  };
  for (const { from, end } of parts) all += (await read(from, { end, count_only: true })).count;
  for (const { from: first, end } of parts) {
    // Values can be large, so pages begin small and grow with what they bring.
    for (let from = first, limit = 16, hasMore = true; hasMore;) {
      progress(done, all);
      const { records, more } = await read(from, { end, limit });
      let bytes = 1;
      for (const record of records) {
        tally.add(record);
        bytes += record.key.length + record.value.length;
        from = `${record.key}\0`;
      }

      done += records.length;
      hasMore = more;
      limit = Math.max(1, Math.min(pageKeysMax, 4 * limit, Math.floor(limit * pageBytes / bytes)));
    }
  }

  return { ...tally.finish(), revision, isRestricted: !mayReadAll(prefix, endOfPrefix(prefix)), isPaged: true, isMixed };
}
