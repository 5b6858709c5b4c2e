// Keys as they were: from the member's history, or from its archive where the history does not reach.

import { codes, isMissing, record, stream } from './api.js';
import { endOfPrefix, number } from './bytes.js';
import { codeOf, Collected, isCompacted, keysText, messageOf, readScope } from './key-scope.js';
import { parseMoment } from './moment.js';
import { readablePartsOf } from './readable.js';
import { momentMessage, revisionAt } from './times.js';

/** @typedef {import('./readable.js').Stored} Stored */
/** @typedef {import('./key-scope.js').Work} Work */
/** @typedef {{ records: Stored[], revision: number, isArchived: boolean }} Past */

/**
 * @param {import('./readable.js').Part[]} parts
 * @param {import('./moment.js').Moment} moment
 * @param {Work} work
 * @param {(stored: Stored) => boolean} isWanted
 * @returns {Promise<Past>}
 */
async function readArchive(parts, moment, { signal, report }, isWanted) {
  const found = new Collected();
  const time = typeof moment === 'number' ? {} : { moment: momentMessage(moment) };
  // The first answer turns a time into a revision, so all parts are of one state.
  let revision = typeof moment === 'number' ? moment : 0;
  report('Reading the archive…');
  for (const { from, end } of parts.flatMap(part => readablePartsOf(part.from, part.end))) {
    let isComplete = false;
    for await (const answer of stream('tenet/history/archived-range', { key: btoa(from), range_end: btoa(end), revision, ...time }, signal)) {
      found.add((answer.kvs ?? []).map(record).filter(isWanted));
      report(`Reading the archive: ${answer.progress || keysText(found.records.length)}…`);
      revision ||= Number(answer.revision ?? 0);
      isComplete = answer.is_complete === true;
    }
    if (!isComplete) throw new Error('the answer broke off');
  }
  return { records: found.records, revision, isArchived: true };
}

/** @type {(failure: unknown) => string} */
const lackOf = failure => isMissing(failure) ? 'this cluster has no archive.' : `the archive did not give it: ${messageOf(failure)}`;

/**
 * Reads a revision that is compacted.
 * @param {import('./readable.js').Part[]} parts
 * @param {number} revision
 * @param {Work} work
 * @param {(stored: Stored) => boolean} [isWanted]
 * @returns {Promise<Past>}
 */
export function readCompacted(parts, revision, work, isWanted = () => true) {
  return readArchive(parts, revision, work, isWanted).catch(failure => {
    throw new Error(`Revision ${number(revision)} is compacted, and ${lackOf(failure)}`, { cause: failure });
  });
}

/**
 * @param {import('./key-scope.js').Scope} scope It has no search.
 * @param {string} when A time or a revision, as typed.
 * @param {Work} work
 * @returns {Promise<Past>}
 */
export async function readPast(scope, when, work) {
  const parts = [...scope.prefixes.map(from => ({ from, end: endOfPrefix(from) })), ...scope.keys.map(from => ({ from, end: `${from}\0` }))];
  const moment = parseMoment(when);
  let revision;
  try {
    revision = typeof moment === 'number' ? moment : await revisionAt(moment);
  } catch (unknown) {
    if (codeOf(unknown) !== codes.outOfRange) throw unknown;
    // An archive knows times for longer than a member does.
    return readArchive(parts, moment, work, () => true).catch(failure => {
      throw codeOf(failure) === codes.precondition ? unknown : new Error(`${messageOf(unknown)}; and ${lackOf(failure)}`, { cause: failure });
    });
  }
  try {
    return { records: (await readScope(scope, work, { revision })).records, revision, isArchived: false };
  } catch (failure) {
    if (isCompacted(failure)) return readCompacted(parts, revision, work);
    throw codeOf(failure) === codes.outOfRange ? new Error(`The cluster has not reached revision ${number(revision)}.`) : failure;
  }
}
