// Leases and the locks that are made of them. A member lists only the IDs, so each lease is a question of its own.

import { call, codes, range } from './api.js';
import { endOfPrefix } from './bytes.js';
import { codeOf } from './key-scope.js';

/** @typedef {import('./readable.js').Stored} Stored */
/** @typedef {{ id: string, left: number, granted: number, keys: string[] }} Lease If it has ended, the time left is negative. */
/** @typedef {{ leases: Lease[], hidden: number, asked: number, count: number }} Leases `hidden` have keys that the user may not read. */

/**
 * @typedef {object} Lock
 * @property {string} name With its slash.
 * @property {Stored | undefined} holder Undefined if it cannot be told.
 * @property {Lease | null} lease That of the holder.
 * @property {Stored[]} waiting The first ones.
 * @property {number} waitingCount
 * @property {boolean} isCounted False if more may be waiting.
 */

const askedMax = 20_000;
const queueMax = 2000;
const locksMax = 500;

// A browser has six connections to an address, and the rest of the page needs some.
const atOnce = 4;

/** @type {(id: string) => string} */
export const hex = id => BigInt(id).toString(16);

/** @type {(stored: { key: string, lease: string }) => boolean} Whether a key belongs to a lock, an election or a semaphore, as in LockKey.cs. */
export const isLockKey = ({ key, lease }) => lease !== '' && (key.endsWith(`/${hex(lease)}`) || /\/(read|write|tickets)\/\d{17,}$/.test(key));

/**
 * @template T, R
 * @param {T[]} items
 * @param {(item: T) => Promise<R>} ask
 * @returns {Promise<R[]>}
 */
async function askEach(items, ask) {
  /** @type {R[]} */
  const answers = [];
  const queue = items.entries();
  await Promise.all(Array.from({ length: atOnce }, async () => {
    for (const [i, item] of queue) answers[i] = await ask(item);
  }));
  return answers;
}

/**
 * @param {string} ID
 * @param {AbortSignal} [signal]
 * @returns {Promise<Lease | null>} Null if the user may not read its keys.
 */
export async function readLease(ID, signal) {
  try {
    const { TTL = 0, grantedTTL = 0, keys = [] } = await call('lease/timetolive', { ID, keys: true }, signal);
    return { id: ID, left: Number(TTL), granted: Number(grantedTTL), keys: keys.map(atob) };
  } catch (failure) {
    if (codeOf(failure) === codes.denied) return null;
    throw failure;
  }
}

/**
 * @param {AbortSignal} signal
 * @param {(read: number, count: number) => void} report
 * @returns {Promise<Leases>} The leases that end first come first.
 */
export async function readLeases(signal, report) {
  /** @type {{ leases?: { ID: string }[] }} */
  const { leases: ids = [] } = await call('lease/leases', {}, signal);
  let read = 0;
  const answers = await askEach(ids.slice(0, askedMax), ({ ID }) => {
    report(read++, ids.length);
    return readLease(ID, signal);
  });
  const readable = answers.filter(lease => lease !== null);
  const leases = readable.filter(lease => lease.left >= 0).sort((a, b) => a.left - b.left);
  return { leases, hidden: answers.length - readable.length, asked: answers.length, count: ids.length };
}

/**
 * Whoever waits for a lock or runs for an election has a key that ends with the number of its lease. The oldest one is the holder.
 * @param {Lease[]} leases
 * @param {AbortSignal} signal
 * @returns {Promise<{ locks: Lock[], unread: number }>} `unread` counts the locks beyond the most that are shown.
 */
export async function readLocks(leases, signal) {
  const byId = new Map(leases.map(lease => [lease.id, lease]));
  /** @type {Map<string, number>} */
  const queued = new Map();
  for (const { id, keys } of leases) {
    const names = keys.filter(key => key.endsWith(`/${hex(id)}`)).map(key => key.slice(0, key.lastIndexOf('/') + 1));
    for (const name of names) queued.set(name, (queued.get(name) ?? 0) + 1);
  }
  const locks = await askEach([...queued.keys()].sort().slice(0, locksMax), async name => {
    const options = { end: endOfPrefix(name), limit: queueMax, sort_target: 'CREATE', sort_order: 'ASCEND', signal };
    /** @type {{ records: Stored[], more: boolean }} */
    const { records, more } = await range(name, options).catch((/** @type {unknown} */ failure) => {
      // Somebody may read one key of a lock and not the others.
      if (codeOf(failure) === codes.denied) return { records: [], more: true };
      throw failure;
    });
    const queue = records.filter(one => one.lease && one.key.slice(name.length) === hex(one.lease));
    const holder = queue.at(0);
    const lease = holder ? byId.get(holder.lease) ?? await readLease(holder.lease, signal) : null;
    const known = Math.max(queue.length, more ? queued.get(name) ?? 0 : 0);
    return { name, holder, lease, waiting: queue.slice(1), waitingCount: known - 1, isCounted: !more };
  });
  return { locks: locks.filter(lock => lock.waitingCount >= 0), unread: queued.size - locks.length };
}
