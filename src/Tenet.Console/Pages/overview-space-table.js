// How a count of the space is shown.

import { counted } from './amounts.js';
import { number, show, size, toAddress } from './bytes.js';
import { h, icon } from './dom.js';
import { linkToKey, linkToPrefix } from './links.js';
import { bar, figures } from './overview-card.js';

/** @typedef {import('./space-count.js').Space} Space */
/** @typedef {import('./space-count.js').Row} Row */
/** @typedef {'prefixes' | 'writtenPrefixes' | 'largestKeys' | 'writtenKeys'} List */

/** @type {(prefix: string) => string} */
const linkToSpace = prefix => `#overview/${toAddress(prefix)}`;

/**
 * The way from all keys down to the prefix that is shown.
 * @param {string} prefix
 * @returns {HTMLElement}
 */
export function crumbs(prefix) {
  const segments = prefix.match(/^\/?[^/]*\/|[^/]*\/|[^/]+$/g) ?? [];
  const links = segments.map((segment, i) => h('a', { class: 'mono', href: linkToSpace(segments.slice(0, i + 1).join('')) }, show(segment)));
  return h('span', { class: 'crumbs' }, h('a', { href: '#overview' }, 'All prefixes'), links.length > 0 && icon('chevron'), h('span', {}, links));
}

/** @type {(space: Space) => HTMLElement} */
export const totals = ({ total, isPaged }) => h('span', { class: 'totals' },
  h('span', {}, counted(total.keys, 'key')),
  h('span', { class: 'of-live' }, `${size(total.live)} live`),
  !isPaged && h('span', { class: 'of-history' }, `${size(total.history)} history`));

/** @type {(row: Row, shared: string) => HTMLElement} */
function nameOf({ name, isKey, isCut }, shared) {
  const text = [h('span', { class: 'shared' }, show(shared)), show(name.slice(shared.length)), isCut && '…'];
  if (isCut) return h('a', { class: 'mono', href: linkToPrefix(name) }, text);
  return h('a', { class: 'mono', href: isKey ? linkToKey(name) : linkToSpace(name), title: isKey ? 'Open this key' : 'Go deeper' }, text);
}

/** @type {(row: Row) => HTMLElement | string} */
const browse = ({ name, isKey }) => isKey
  ? ''
  : h('a', { href: linkToPrefix(name), title: 'Browse these', 'aria-label': `Browse ${show(name)}` }, icon('keys'));

/**
 * @param {Space} space
 * @param {List} list
 * @param {number} count How many rows to show.
 * @returns {HTMLElement}
 */
export function spaceTable(space, list, count) {
  const rows = space[list].slice(0, count);
  const isByWrites = list === 'writtenPrefixes' || list === 'writtenKeys';
  const hasPrefixes = list === 'prefixes' || list === 'writtenPrefixes';
  const most = Math.max(...rows.map(row => isByWrites ? row.writes : row.live + row.history));
  /** @type {(row: Row) => HTMLElement} */
  const barOf = row => isByWrites ? bar(most, 0, 0, row.writes) : bar(most, row.live, row.history);
  /** @type {[boolean, string, string | undefined, (row: Row) => Node | string][]} */
  const all = [
    [true, hasPrefixes ? 'Prefix' : 'Key', undefined, row => h('div', { class: 'ranked' }, nameOf(row, space.total.name), barOf(row))],
    [hasPrefixes, 'Keys', 'minor', row => number(row.keys)],
    [true, 'Live', undefined, row => size(row.live)],
    [!space.isPaged, 'History', isByWrites ? 'minor' : undefined, row => size(row.history)],
    [true, space.isPaged ? 'Versions' : 'Writes', isByWrites ? undefined : 'minor', row => number(row.writes)],
    [hasPrefixes, 'Browse', 'action', browse],
  ];
  const columns = all.filter(([isShown]) => isShown);
  return figures(columns.map(([, title, kind]) => [title, kind]), rows.map(row => columns.map(([, , , cell]) => cell(row))));
}

/**
 * What would free how much, while the database is full or nearly so. It names the large prefixes, and leaves the choice of a deletion to a person.
 * @param {Space} space A count of all keys.
 * @returns {HTMLElement | null}
 */
export function remedies({ database, total, bulk, prefixes, hasUpkeep, limits }) {
  if (!database) return null;
  const { file, used, quota, hasAlarm, countsUse } = database;
  const isNear = quota > 0 && (countsUse ? used : file) >= 0.8 * quota;
  if (!hasAlarm && !isNear) return null;
  const decided = limits?.find(limit => limit.name === 'quota');
  const gaps = Number(decided?.gap_bytes ?? (countsUse ? 0 : file - used));
  const inside = prefixes.filter(row => !bulk || (!row.isKey && row.name.startsWith(bulk.name)));
  const largest = bulk && inside.length === 0 ? [bulk] : inside.sort((a, b) => b.live - a.live).slice(0, 3);
  /** @type {[number, ...(Node | string)[]][]} */
  const ways = [[total.history, hasUpkeep ? 'The history, which upkeep compacts' : 'Compacting the history']];
  for (const row of largest) {
    const link = h('a', { class: 'mono', href: row.isKey ? linkToKey(row.name) : linkToPrefix(row.name) }, show(row.name));
    ways.push([row.live, 'Held by ', link, row.isKey ? '' : ` (${counted(row.keys, 'key')})`]);
  }
  if (!countsUse || gaps > quota / 20) ways.push([gaps, 'Defragmenting alone']);
  const useful = ways.filter(([bytes]) => bytes > 0).sort((a, b) => b[0] - a[0]);
  return h('div', { class: 'remedies', 'data-level': hasAlarm ? 'bad' : 'warn' },
    h('h3', {}, 'What would free how much'),
    h('ul', {}, useful.map(([bytes, ...text]) => h('li', {}, h('span', {}, ...text), h('strong', {}, size(bytes))))),
    h('p', {}, 'If the keys are needed, raise ', h('code', {}, '--quota-backend-bytes'), ' on all members. ',
      hasUpkeep ? 'Otherwise delete some. ' : 'Otherwise delete some, and compact. ', 'Delete objects of Kubernetes only with kubectl.'),
    h('p', {}, countsUse ? 'Free pages do not count for this quota.' : 'The file shrinks only when each member is defragmented afterwards.'));
}
