// How full the quotas of prefixes are.

import { number, show, size } from './bytes.js';
import { h } from './dom.js';
import { linkToPrefix } from './links.js';
import { bar, figures, footnote } from './overview-card.js';

const shownMax = 10;

/** @typedef {{ quota: { prefix: string, bytes?: string, keys?: string }, is_counted?: boolean, bytes?: string, keys?: string }} QuotaFill */

/** @type {(fill: QuotaFill, resource: 'bytes' | 'keys') => number} */
const partOf = (fill, resource) => Number(fill[resource] ?? 0) / Number(fill.quota[resource] ?? Infinity);

/** @type {(fill: QuotaFill) => number} */
const fillOf = fill => fill.is_counted ? Math.max(partOf(fill, 'bytes'), partOf(fill, 'keys')) : 0;

/** @type {(fill: QuotaFill, resource: 'bytes' | 'keys', format: (amount: number) => string) => string} */
function amountOf(fill, resource, format) {
  const used = fill.is_counted ? format(Number(fill[resource] ?? 0)) : '?';
  return fill.quota[resource] ? `${used} of ${format(Number(fill.quota[resource]))}` : used;
}

/** @type {(fill: QuotaFill) => (Node | string)[]} */
function cellsOf(fill) {
  const prefix = atob(fill.quota.prefix);
  const picture = bar(1, fillOf(fill));
  if (fillOf(fill) >= 0.8) picture.dataset.level = fillOf(fill) >= 1 ? 'bad' : 'warn';
  return [
    h('div', { class: 'ranked' }, h('a', { class: 'mono', href: linkToPrefix(prefix) }, show(prefix)), picture),
    amountOf(fill, 'keys', number),
    amountOf(fill, 'bytes', size),
    fill.is_counted ? `${Math.floor(100 * fillOf(fill))} %` : 'counting…',
  ];
}

/**
 * @param {QuotaFill[]} fills
 * @returns {HTMLElement | null} The fullest first.
 */
export function quotaTable(fills) {
  if (fills.length === 0) return null;
  const fullest = [...fills].sort((a, b) => fillOf(b) - fillOf(a)).slice(0, shownMax);
  return h('div', {},
    figures([['Quota of'], ['Keys', 'minor'], ['Live', 'minor'], ['Fill']], fullest.map(cellsOf)),
    fills.length > shownMax && footnote(`These are the fullest of ${number(fills.length)} quotas.`));
}
