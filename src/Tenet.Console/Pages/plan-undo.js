import { readCompacted } from './key-past.js';
import { isCompacted, readKeys } from './key-scope.js';
import { isSame, leaveOut } from './plan.js';

/** @typedef {import('./plan.js').Change} Change */
/** @typedef {import('./readable.js').Stored} Stored */
/** @typedef {import('./key-scope.js').Work} Work */

/**
 * What the keys were before a run. The guards make sure that this is what its plan saw.
 * @param {import('./plan-run.js').PlanRun} run
 * @param {Change[]} changes
 * @param {Work} work
 * @returns {Promise<Map<string, Stored>>}
 */
async function readBefore({ plan, done }, changes, work) {
  if (plan.valuesAt === undefined) return new Map(changes.flatMap(({ key, before }) => before ? [/** @type {[string, Stored]} */ ([key, before])] : []));
  // The revision just before the first write is the last one that compaction takes.
  const revision = done.length > 0 ? done[0].revision - 1 : plan.valuesAt;
  const keys = changes.map(one => one.key).sort();
  try {
    return await readKeys(keys, work, { revision });
  } catch (failure) {
    if (!isCompacted(failure)) throw failure;
  }
  const wanted = new Set(keys);
  const { records } = await readCompacted([{ from: keys[0], end: `${keys.at(-1)}\0` }], revision, work, one => wanted.has(one.key));
  return new Map(records.map(one => [one.key, one]));
}

/**
 * The plan that takes back what a run has written, and nothing else. Keys that somebody has changed since are left out.
 * @param {import('./plan-run.js').PlanRun} run
 * @param {Work} work
 * @returns {Promise<import('./plan.js').Plan>}
 */
export async function planUndo(run, work) {
  const written = [...run.done, ...run.uncertain.map(step => ({ step, revision: 0 }))];
  const changes = written.flatMap(one => one.step);
  const past = await readBefore(run, changes, work);
  const now = await readKeys(changes.map(one => one.key), work);
  /** @type {(change: Change) => boolean} */
  const isUntouched = ({ key, before }) => now.get(key)?.revision === before?.revision;
  /** @type {(change: Change, revision: number) => boolean} A write without an answer has no known revision, so its content tells. */
  const isAsWritten = ({ key, after }, revision) => after && revision ? now.get(key)?.revision === revision : isSame(now.get(key) ?? null, after);
  const touched = written.filter(({ step }) => !step.every(isUntouched));
  const overtaken = new Set(touched.flatMap(({ step, revision }) => step.filter(one => !isAsWritten(one, revision)).map(one => one.key)));
  const steps = touched.map(({ step }) => step.map(({ key }) => ({ key, before: now.get(key) ?? null, after: past.get(key) ?? null })));
  return leaveOut({ steps, equal: [], leftOut: [], notes: [] }, one => overtaken.has(one.key), 'somebody has changed it since');
}
