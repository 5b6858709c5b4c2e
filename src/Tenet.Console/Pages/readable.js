// A member refuses a whole range if the user may not read a part of it. So the page asks for the readable parts one by one.

import { range } from './api.js';
import { readPermissions } from './rights.js';

/** @typedef {{ key: string, value: string, created: number, revision: number, version: number, lease: string }} Stored A key as `record` gives it. */
/** @typedef {{ records: Stored[], count: number, more: boolean, revision: number }} Page */
/** @typedef {{ from: string, end: string }} Part The keys from one to before another. The end "\0" is the end of all keys. */

/**
 * @typedef {object} RangeOptions
 * @property {string} end
 * @property {number} [limit]
 * @property {number} [revision]
 * @property {boolean} [keys_only]
 * @property {boolean} [count_only]
 * @property {string} [sort_target]
 * @property {AbortSignal} [signal]
 */

/** @type {(key: string, end: string) => boolean} */
const isBefore = (key, end) => end === '\0' || key < end;

/** @type {(one: string, other: string) => string} */
const earlierEnd = (one, other) => one !== '\0' && isBefore(one, other) ? one : other;

/**
 * @param {string} from
 * @param {string} end
 * @returns {Part[]} The parts of a range that the user may read, in order and without overlap.
 */
export function readablePartsOf(from, end) {
  const first = from || '\0';
  /** @type {Part[] | null} */
  const permissions = readPermissions();
  if (permissions === null) return [{ from: first, end }];
  const cut = permissions
    .map(one => ({ from: one.from > first ? one.from : first, end: earlierEnd(one.end || `${one.from}\0`, end) }))
    .filter(part => isBefore(part.from, part.end))
    .sort((a, b) => a.from < b.from ? -1 : 1);
  /** @type {Part[]} */
  const parts = [];
  for (const part of cut) {
    const last = parts.at(-1);
    if (!last || (last.end !== '\0' && last.end < part.from)) parts.push(part);
    else if (earlierEnd(last.end, part.end) === last.end) last.end = part.end;
  }
  return parts;
}

/**
 * @param {string} from
 * @param {string} end
 * @returns {boolean} Whether the user may read all keys of a range.
 */
export function mayReadAll(from, end) {
  const [part] = readablePartsOf(from, end);
  return part?.from === (from || '\0') && part.end === end;
}

/**
 * Like `range`, but only of the keys that the user may read. All parts are read at one revision, which is 0 if there is none.
 * @param {string} from
 * @param {RangeOptions} options
 * @returns {Promise<Page>}
 */
export async function readableRange(from, { end, limit = 0, revision = 0, ...options }) {
  /** @type {Page} */
  const whole = { records: [], count: 0, more: false, revision };
  for (const part of readablePartsOf(from, end)) {
    const isFull = limit > 0 && whole.records.length === limit;
    const extent = isFull ? { count_only: true } : { limit: limit && limit - whole.records.length };
    const request = { ...options, ...extent, end: part.end, revision: whole.revision };
    /** @type {Page} */
    const page = await range(part.from, request);
    whole.records = whole.records.concat(page.records);
    whole.count += page.count;
    whole.more ||= isFull ? page.count > 0 : page.more;
    whole.revision ||= page.revision;
  }
  return whole;
}
