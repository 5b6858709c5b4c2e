import { readableRange } from './readable.js';

/** @typedef {{ key?: string, lease?: string, isLeaseKnown?: boolean }} Row */

/**
 * Fills in the leases of rows. etcd 3.7 and older members of Tenet leave them out of a list without values, unless that is sorted by value.
 * @param {(Row | undefined)[]} rows Neighbours in the list.
 * @param {{ revision: number, text?: string }} tree With a text, other keys may lie between two rows.
 * @returns {Promise<boolean>} Whether a lease was found.
 */
export async function readLeasesOf(rows, { revision, text }) {
  /** @type {Row[][]} */
  const runs = [[]];
  for (const row of rows) {
    const isWanted = row?.key !== undefined && !row.isLeaseKnown;
    if (!isWanted || text) runs.push([]);
    if (!isWanted) continue;
    row.isLeaseKnown = true;
    runs[runs.length - 1].push(row);
  }
  let isFound = false;
  for (const run of runs.filter(one => one.length > 0)) {
    const options = { end: `${run.at(-1)?.key}\0`, keys_only: true, sort_target: 'VALUE', revision };
    // The mark is only a hint. The open key shows its lease in any case.
    const page = await readableRange(run[0].key ?? '', options).catch(() => null);
    for (const row of run) row.lease = page?.records.find(one => one.key === row.key)?.lease ?? row.lease;
    isFound ||= run.some(row => row.lease);
  }
  return isFound;
}
