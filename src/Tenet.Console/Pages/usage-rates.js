// Members count totals. Rates come from two samples of each.

/**
 * @typedef {object} UsageRow
 * @property {string} [name] In base64.
 * @property {string} [calls]
 * @property {string} [failed_calls]
 * @property {string} [received_bytes]
 * @property {string} [sent_bytes]
 * @property {string} [cpu_nanos]
 * @property {string} [watchers]
 */

/**
 * @typedef {object} RecentCall
 * @property {string} ended_unix_nanos
 * @property {string} [duration_nanos]
 * @property {string} [caller] In base64.
 * @property {string} [address]
 * @property {string} [method]
 * @property {string} [key] In base64.
 * @property {number} [code]
 * @property {string} [message]
 */

/** @typedef {'callers' | 'prefixes' | 'methods'} Grouping */
/** @typedef {{ uptime_nanos?: string, recent?: RecentCall[] } & { [list in Grouping]?: UsageRow[] }} Top */

/**
 * All but watchers are for one second.
 * @typedef {{ name: string, calls: number, failed: number, received: number, sent: number, cpu: number, watchers: number }} Rates
 */

const other = btoa('(other)');

/** @type {(row?: UsageRow) => number[]} */
const totalsOf = row => [row?.calls, row?.failed_calls, row?.received_bytes, row?.sent_bytes, row?.cpu_nanos].map(value => Number(value ?? 0));

/** @type {(totals: number[], row?: UsageRow) => number[]} */
const without = (totals, row) => totalsOf(row).map((old, i) => (totals[i] ?? 0) - old);

/**
 * @param {Top} latest
 * @param {Top} earlier A sample of the same process.
 * @param {Grouping} grouping
 * @returns {Rates[]}
 */
function ratesOf(latest, earlier, grouping) {
  const seconds = (Number(latest.uptime_nanos) - Number(earlier.uptime_nanos)) / 1e9;
  const unmatched = new Map((earlier[grouping] ?? []).map(row => [row.name, row]));
  const grown = (latest[grouping] ?? []).map(row => {
    const growth = without(totalsOf(row), unmatched.get(row.name));
    if (growth.some(value => value < 0)) return { row, growth: totalsOf(row) };
    unmatched.delete(row.name);
    return { row, growth };
  });
  return grown.map(({ row, growth }) => {
    // Rows that are gone or have started again were merged into "(other)". What they brought along is not new.
    const fresh = row.name === other ? [...unmatched.values()].reduce(without, growth) : growth;
    const [calls = 0, failed = 0, received = 0, sent = 0, nanos = 0] = fresh.map(value => Math.max(0, value) / seconds);
    return { name: atob(row.name ?? ''), calls, failed, received, sent, cpu: nanos / 1e9, watchers: Number(row.watchers ?? 0) };
  });
}

/**
 * @param {{ latest: Top, earlier: Top }[]} samples Two of each member.
 * @param {Grouping} grouping
 * @returns {Rates[]} One row for each name, summed over the members, the heaviest first.
 */
export function summedRates(samples, grouping) {
  /** @type {Map<string, Rates>} */
  const sums = new Map();
  for (const row of samples.flatMap(({ latest, earlier }) => ratesOf(latest, earlier, grouping))) {
    const sum = sums.get(row.name);
    if (!sum) sums.set(row.name, row);
    else for (const field of /** @type {const} */ (['calls', 'failed', 'received', 'sent', 'cpu', 'watchers'])) sum[field] += row[field];
  }

  return [...sums.values()].sort((a, b) => b.cpu - a.cpu || b.calls - a.calls || b.watchers - a.watchers);
}
