// The times of the changes in the section Live.

import { call } from './api.js';
import { keepsTimes, timesOf, timeText } from './times.js';
import { callUndo, findPoint } from './undo-calls.js';

/** @typedef {import('./live-change.js').Change} Change */

/** The revision of a cluster's first write. */
const firstWrite = 2;

/** @type {WeakSet<Change>} */
const asked = new WeakSet();

/**
 * Gives changes the times at which the member applied them, as far as it knows them.
 * @param {Change[]} changes
 * @returns {Promise<boolean>} Whether any has got one.
 */
export async function addTimes(changes) {
  const fresh = changes.filter(change => change.revision && !asked.has(change));
  if (fresh.length === 0) return false;
  for (const change of fresh) asked.add(change);
  const times = await timesOf(fresh.map(change => change.revision));
  for (const change of fresh) change.time = times.get(change.revision) ?? change.time;
  return times.size > 0;
}

/** @type {(at: string) => Promise<number>} */
const revisionAt = async at => (await findPoint(at)).revision;

/**
 * The first revision of the last seconds. If the member's times do not reach so far back, it is the first one whose time is known.
 * @param {number} agoSeconds
 * @returns {Promise<{ revision: number, note?: string }>}
 */
async function startOfLast(agoSeconds) {
  const { header, oldest_unix_seconds: seconds = 0, now_unix_nanos: nanos } = await call('tenet/history/times');
  const [oldest, now] = [Number(seconds), Number(nanos) / 1e9];
  if (oldest <= now - agoSeconds) return { revision: await revisionAt(`${agoSeconds.toFixed(3)}s`) + 1 };
  // The oldest time is a whole second. Revisions of the second in which the member started come before it, and have a time too.
  const last = oldest <= now ? await revisionAt(`@${oldest}`) : Number(header.revision);
  const earlier = await timesOf(Array.from({ length: Math.min(last - 1, 10_000) }, (_, i) => last - i));
  const revision = Math.min(last + 1, ...earlier.keys());
  if (revision <= firstWrite) return { revision };
  const first = earlier.get(revision) ?? new Date(oldest * 1000);
  return { revision, note: `This member knows no times before ${timeText(first)}, so earlier changes are not shown.` };
}

/**
 * @param {string} typed A time, a revision or a point. Nothing means now.
 * @returns {Promise<{ revision: number, note?: string }>} The first revision to show, which is 0 for now, and what is lacking before it.
 */
export async function startOf(typed) {
  if (['', '0', 'now'].includes(typed.trim())) return { revision: 0 };
  const { revision, agoSeconds } = await callUndo('moment', { at: typed });
  if (revision) return { revision };
  return agoSeconds && await keepsTimes() ? startOfLast(agoSeconds) : { revision: await revisionAt(typed) + 1 };
}
