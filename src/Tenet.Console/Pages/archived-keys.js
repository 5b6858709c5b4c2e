// A state from the archive comes whole. The page holds the one that it shows, and reads it as it reads the member.

import { endOfPrefix } from './bytes.js';

/** @typedef {import('./readable.js').Stored} Stored */

/** @type {{ revision: number, prefix: string, records: Stored[] } | null} */
let held = null;

/** @type {(state: typeof held) => void} Its records are in order. Null lets the state go. */
export const holdArchived = state => { held = state; };

/** @type {(revision: number) => boolean} */
export const isArchived = revision => held?.revision === revision;

/** @type {(records: Stored[], key: string) => number} The number of records before a key. */
function countBefore(records, key) {
  let [low, high] = [0, records.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (records[middle].key < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * @param {string} from
 * @param {Partial<import('./readable.js').RangeOptions>} options
 * @returns {import('./readable.js').Page | null} Null unless the held state has all of the range.
 */
export function archivedRange(from, { end = `${from}\0`, limit = 0, revision = 0, count_only: isCount }) {
  if (held?.revision !== revision || !from.startsWith(held.prefix)) return null;
  if (end !== endOfPrefix(held.prefix) && !end.startsWith(held.prefix)) return null;
  const first = countBefore(held.records, from);
  const count = (end === '\0' ? held.records.length : countBefore(held.records, end)) - first;
  const records = isCount ? [] : held.records.slice(first, first + Math.min(count, limit || count));
  return { records, count, more: !isCount && records.length < count, revision };
}
