import { number } from './bytes.js';

/**
 * @param {number} count
 * @param {string} one
 * @param {string} [many]
 * @returns {string} Such as "1 key" or "2,000 keys".
 */
export const counted = (count, one, many = `${one}s`) => `${number(count)} ${count === 1 ? one : many}`;

/**
 * @param {string[]} names
 * @returns {string} Such as "a, b and c".
 */
export const listed = names => names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

/**
 * @param {number} value A rate or a percentage.
 * @returns {string} With a decimal while it is small. What is above zero is never written as 0.
 */
export function rounded(value) {
  if (value === 0 || value >= 10) return number(Math.round(value));
  return value < 0.1 ? '< 0.1' : value.toFixed(1);
}

/**
 * @param {number} seconds
 * @returns {string} In the one unit that fits.
 */
export function span(seconds) {
  if (seconds < 0.001) return '< 1 ms';
  if (seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 10) return `${seconds.toFixed(1)} s`;
  if (seconds < 120) return `${Math.floor(seconds)} s`;
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} days`;
}

/**
 * @param {string} nanos A time of a member.
 * @param {string} now That member's clock, which may differ from the browser's.
 * @returns {string} Such as "5 min ago".
 */
export function ago(nanos, now) {
  const seconds = Math.max(0, Math.floor((Number(now) - Number(nanos)) / 1e9));
  return `${seconds < 10 ? `${seconds} s` : span(seconds)} ago`;
}

/**
 * @param {string} nanos Since 1970.
 * @returns {Date}
 */
export const dateOf = nanos => new Date(Number(nanos) / 1e6);
