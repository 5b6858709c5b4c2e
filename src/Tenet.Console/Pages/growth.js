// What a member says about the growth of its live data.

import { counted } from './amounts.js';
import { show, size } from './bytes.js';

/**
 * @typedef {object} Growth
 * @property {string} [live_bytes]
 * @property {boolean} [is_known]
 * @property {string} [bytes_per_day]
 * @property {string} [days_left]
 * @property {string} [limit_bytes]
 * @property {boolean} [is_limit_disk]
 * @property {string} [prefix]
 */

/** @type {(days: number) => string} */
function when(days) {
  if (days === 0) return 'within a day';
  return days > 365 ? 'in more than a year' : `in about ${counted(days, 'day')}`;
}

/** @type {(growth: Growth) => string} */
export function growthText(growth) {
  if (!growth.is_known) return 'The growth of live data is not known yet: a member needs up to three days after its start.';
  const rate = Number(growth.bytes_per_day ?? 0);
  if (rate === 0) return 'Live data shows no steady growth.';
  const place = growth.prefix ? `, mostly below ${show(atob(growth.prefix))}` : '';
  const end = growth.is_limit_disk ? "this member's disk" : 'the quota';
  return `Live data grows by ${size(rate)} a day${place}, and fills ${end} ${when(Number(growth.days_left ?? 0))}.`;
}
