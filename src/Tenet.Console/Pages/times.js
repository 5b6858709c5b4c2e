import { call, isMissing } from './api.js';
import { h } from './dom.js';

const askedMax = 10_000;
const keptMax = 100_000;

/** @type {Map<number, Date>} */
const known = new Map();
/** @type {{ revisions: Set<number>, done: Promise<void> } | null} */
let batch = null;
let isKept = true;
/** By how many milliseconds the member's clock is ahead of the browser's. */
let clockAhead = 0;
/** The earliest time that the member knows, in seconds since 1970. */
let oldest = 0;

/**
 * @param {number[]} revisions
 * @returns {Promise<void>}
 */
async function askFor(revisions) {
  try {
    const answer = await call('tenet/history/times', { revisions: revisions.map(String) });
    if (answer.now_unix_nanos) clockAhead = Number(answer.now_unix_nanos) / 1e6 - Date.now();
    oldest = Number(answer.oldest_unix_seconds ?? 0);
    revisions.forEach((revision, i) => {
      const seconds = Number(answer.unix_seconds?.[i] ?? 0);
      if (seconds > 0) known.set(revision, new Date(seconds * 1000));
    });
  } catch (failure) {
    if (isMissing(failure)) isKept = false;
  }
}

/**
 * @param {Set<number>} revisions The callers of this moment still add to it.
 * @returns {Promise<void>}
 */
async function askSoon(revisions) {
  await Promise.resolve();
  batch = null;
  const all = [...revisions];
  for (let i = 0; i < all.length; i += askedMax) await askFor(all.slice(i, i + askedMax));
}

/**
 * When the member applied revisions. Calls of one moment share a request.
 * @param {Iterable<number>} revisions
 * @returns {Promise<Map<number, Date>>} It lacks the times that are not known or could not be read, and is empty against etcd.
 */
export async function timesOf(revisions) {
  if (known.size > keptMax && batch === null) known.clear();
  const wanted = [...revisions];
  const lacking = wanted.filter(revision => revision > 0 && !known.has(revision));
  if (isKept && lacking.length > 0) {
    const asked = batch?.revisions ?? new Set();
    for (const revision of lacking) asked.add(revision);
    batch ??= { revisions: asked, done: askSoon(asked) };
    await batch.done;
  }
  return new Map(wanted.flatMap(revision => {
    const time = known.get(revision);
    return time ? [/** @type {[number, Date]} */ ([revision, time])] : [];
  }));
}

/** @returns {Promise<boolean>} False against etcd and older members, which know no times. */
export async function keepsTimes() {
  if (isKept) await askFor([]);
  return isKept;
}

/** @returns {Promise<string>} A recent time that the member knows, as one would type it. Empty if it knows none. */
export async function recentTime() {
  if (!await keepsTimes()) return '';
  return oldest * 1000 > Date.now() + clockAhead - 300_000 ? timeText(new Date(oldest * 1000)) : '5 minutes ago';
}

/** @type {(value: number) => string} */
const two = value => String(value).padStart(2, '0');

/** @type {(date: Date) => string} */
const dayOf = date => `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;

/** @type {(date: Date) => string} */
const clockOf = date => `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;

/**
 * @param {Date} date
 * @returns {string} The time in the browser's zone, with the day unless that is today.
 */
export const timeText = date => dayOf(date) === dayOf(new Date()) ? clockOf(date) : `${dayOf(date)} ${clockOf(date)}`;

/**
 * @param {Date} date A time by the member's clock.
 * @returns {string} Such as "5 min ago".
 */
export function ageText(date) {
  const seconds = Math.max(0, Math.floor((Date.now() + clockAhead - date.getTime()) / 1000));
  if (seconds < 60) return `${seconds} s ago`;
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)} min ago`;
  if (seconds < 2 * 86400) return `${Math.floor(seconds / 3600)} h ago`;
  return `${Math.floor(seconds / 86400)} days ago`;
}

/**
 * Shows the clock time, which stays true however long the page is open. The tooltip has the age and the time in UTC.
 * @param {Date} date
 * @returns {HTMLElement}
 */
export function timeElement(date) {
  const utc = date.toISOString().replace(/\.\d+Z$/, 'Z');
  const element = h('time', { datetime: utc, title: utc }, timeText(date));
  element.addEventListener('pointerenter', () => { element.title = `${ageText(date)}, ${utc}`; });
  return element;
}

/**
 * @param {number} revision
 * @returns {HTMLElement} An element that gets the time of the revision if that is known, and else stays empty.
 */
export function timeOfRevision(revision) {
  const element = h('span', { class: 'when' });
  const time = known.get(revision);
  if (time) element.append(timeElement(time));
  else timesOf([revision]).then(times => element.append(...[...times.values()].map(timeElement)));
  return element;
}
