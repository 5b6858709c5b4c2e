// The server reads the past and makes the plans, with the code of tenetctl. These are the calls.

import { record, stream } from './api.js';
import { endOfPrefix } from './bytes.js';
import { Collected, keysText, scopeOfPrefix } from './key-scope.js';
import { readablePartsOf } from './readable.js';

/** @typedef {import('./key-scope.js').Scope} Scope */
/** @typedef {import('./key-scope.js').Work} Work */
/** @typedef {import('./plan.js').Change} Change */
/** @typedef {import('./plan.js').Note} Note */
/** @typedef {{ point: string, revision: number, time?: number, isArchived: boolean }} State */
/** @typedef {{ revision: number, time?: number, author: string, authorKind: string }} Stamp */

/** @type {Work} */
export const quietly = { signal: new AbortController().signal, report: () => {} };

/** @type {(text: string) => string} The server's messages are written for a terminal. */
export const sentence = text => text.replace(/^etcdserver: /, '').replace(/^[a-z](?=[a-z]*[ :])/, first => first.toUpperCase()).replace(/\.?$/, '.');

/** @returns {object} The browser's zone. A server that lacks its rules uses the offset, for as long as that has held. */
function zone() {
  /** @type {(hours: number) => number} */
  const offsetAgo = hours => -new Date(Date.now() - hours * 3_600_000).getTimezoneOffset();
  let hours = 0;
  while (hours < 2 * 366 * 24 && offsetAgo(hours + 3) === offsetAgo(0)) hours += hours < 48 ? 1 : 3;
  return { name: Intl.DateTimeFormat().resolvedOptions().timeZone, minutes: offsetAgo(0), steadyHours: Math.max(0, hours - 3) };
}

/**
 * @param {string} route
 * @param {object} request
 * @param {Work} [work]
 * @param {(item: any) => void} [take]
 * @returns {Promise<any>} The end of the answer. Without one, it throws.
 */
export async function callUndo(route, request, { signal, report } = quietly, take = () => {}) {
  let count = 0;
  let answer;
  try {
    for await (const { progress, item, end } of stream(`console/undo/${route}`, 'changes' in request ? request : { ...request, zone: zone() }, signal)) {
      if (progress) report(`${progress}…`);
      if (item) take(item);
      if (item && ++count % 1000 === 0) report(`Receiving: ${keysText(count)}…`);
      answer ??= end;
    }
  } catch (failure) {
    if (failure instanceof Error && !signal.aborted) failure.message = sentence(failure.message);
    throw failure;
  }
  if (!answer) throw new Error('The answer broke off. Try again.');
  return answer;
}

/**
 * @param {Scope} scope
 * @returns {object[]} Its parts that the user may read, as a request has them.
 */
export function rangesOf({ prefixes, keys }) {
  const parts = [...prefixes.flatMap(from => readablePartsOf(from, endOfPrefix(from))), ...keys.flatMap(key => readablePartsOf(key, `${key}\0`))];
  if (parts.length === 0) throw new Error('You may not read any key with this prefix.');
  return parts.map(({ from, end }) => ({ key: btoa(from), end: btoa(end) }));
}

/** @type {(notes?: Note[]) => Note[]} */
export const notesOf = (notes = []) => notes.map(note => ({ ...note, keys: note.keys.map(atob) }));

/** @type {(at: string) => Promise<State>} Resolves a point, a revision or a time, as it was typed. */
export const findPoint = async at => (await callUndo('point', { at, ranges: rangesOf(scopeOfPrefix('')) })).at;

/**
 * @param {Scope} scope Its search does not count.
 * @param {number} revision It may be compacted.
 * @param {Work} work
 * @param {(key: string) => boolean} [isWanted]
 * @returns {Promise<import('./readable.js').Stored[]>} The keys as they were, in order.
 */
export async function readState(scope, revision, work, isWanted = () => true) {
  const found = new Collected();
  await callUndo('state', { at: revision, ranges: rangesOf(scope) }, work, item => found.add([record(item)].filter(one => isWanted(one.key))));
  return found.records;
}

/**
 * @param {'difference' | 'rollback' | 'inverse'} route
 * @param {object} request
 * @param {Work} work
 * @returns {Promise<import('./plan.js').Plan & { from: State, to: State }>}
 */
export async function readPlan(route, request, work) {
  const [befores, afters] = [new Collected(), new Collected()];
  /** @type {Change[][]} */
  const steps = [];
  const end = await callUndo(route, request, work, ({ before: old, after: next, ...stamp }) => {
    const [before, after] = [old, next].map(side => side ? record(side) : null);
    if (before) befores.add([before]);
    if (after) afters.add([after]);
    steps.push([{ key: (before ?? after).key, before, after, dated: stamp.revision ?? before?.revision, author: stamp.author }]);
  });
  return { ...end, steps, leftOut: notesOf(end.leftOut), warnings: notesOf(end.warnings), notes: end.omissions.map(sentence) };
}
