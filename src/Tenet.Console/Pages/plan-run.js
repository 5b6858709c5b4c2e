import { codes, isUnchanged, put, remove, transact } from './api.js';
import { number } from './bytes.js';
import { codeOf, isTooLarge, keysText, messageOf, readKeys } from './key-scope.js';

/** @typedef {import('./plan.js').Step} Step */
/** @typedef {import('./key-scope.js').Work} Work */

// etcd takes 128 operations and 1.5 MiB in a transaction unless told otherwise.
const operationsMax = 100;
const bytesMax = 1_000_000;

// After these refusals nothing was written. After any other failure it may have been, also for lack of space.
const refusals = [codes.invalid, codes.notFound, codes.denied, codes.precondition, codes.outOfRange, codes.unauthenticated];

/** Writes a plan in transactions, each only if its keys are as the plan saw them. Every step is in exactly one of the four lists. */
export class PlanRun {
  /** @type {{ step: Step, revision: number }[]} */
  done = [];
  /** @type {Step[]} Somebody changed one of their keys after the preview. */
  overtaken = [];
  /** @type {Step[]} The member did not say whether it has written them. */
  uncertain = [];
  /** @type {Step[]} The next one is the last. */
  #waiting;
  #most = operationsMax;
  /** Why it stopped. Empty if it went through. */
  reason = '';

  /** @param {import('./plan.js').Plan} plan */
  constructor(plan) {
    this.plan = plan;
    this.#waiting = [...plan.steps].reverse();
  }

  /** @returns {Step[]} */
  get waiting() {
    return [...this.#waiting].reverse();
  }

  /** @returns {boolean} */
  get isComplete() {
    return this.done.length === this.plan.steps.length;
  }

  /**
   * Writes what is left. It never throws, and a transaction that is under way is awaited, so the lists are exact.
   * @param {Work} work
   * @param {boolean} skipsOvertaken Whether to go on past keys that somebody has changed.
   * @returns {Promise<void>}
   */
  async write({ signal, report }, skipsOvertaken) {
    this.reason = '';
    while (this.#waiting.length > 0 && !this.reason) {
      report(`Writing: ${number(this.done.length)} of ${keysText(this.plan.steps.length)}…`);
      if (signal.aborted) this.reason = 'you asked for it.';
      else await this.#writeBatch(this.#takeBatch(), skipsOvertaken);
    }
  }

  /** @returns {Step[]} */
  #takeBatch() {
    const batch = [];
    let operations = 0;
    let bytes = 0;
    for (let step = this.#waiting.at(-1); step; step = this.#waiting.at(-1)) {
      operations += step.length;
      // A comparison repeats the key.
      bytes += step.reduce((sum, one) => sum + 2 * one.key.length + (one.after?.value.length ?? 0) + 100, 0);
      if (batch.length > 0 && (operations > this.#most || bytes > bytesMax)) break;
      batch.push(step);
      this.#waiting.pop();
    }
    return batch;
  }

  /**
   * @param {Step[]} steps
   * @returns {void}
   */
  #putBack(steps) {
    this.#waiting.push(...[...steps].reverse());
  }

  /**
   * @param {Step[]} batch
   * @param {boolean} skipsOvertaken
   * @returns {Promise<void>}
   */
  async #writeBatch(batch, skipsOvertaken) {
    const changes = batch.flat();
    const guards = changes.map(({ key, before }) => isUnchanged(key, before?.revision ?? 0));
    const writes = changes.map(({ key, after }) => after ? put(key, after.value, after.lease ? { lease: after.lease } : {}) : remove(key));
    try {
      const revision = await transact(guards, writes);
      if (revision) this.done.push(...batch.map(step => ({ step, revision })));
      else await this.#sortOut(batch, skipsOvertaken);
    } catch (failure) {
      const isRefused = isTooLarge(failure) || refusals.includes(codeOf(failure) ?? 0);
      if (isRefused) this.#putBack(batch);
      else this.uncertain.push(...batch);
      if (isTooLarge(failure) && batch.length > 1) this.#most = Math.floor(changes.length / 2);
      else this.reason = messageOf(failure);
    }
  }

  /**
   * Finds the steps whose guards did not hold. The others wait again.
   * @param {Step[]} batch
   * @param {boolean} skipsOvertaken
   * @returns {Promise<void>}
   */
  async #sortOut(batch, skipsOvertaken) {
    const quietly = { signal: new AbortController().signal, report: () => {} };
    const now = await readKeys(batch.flat().map(one => one.key), quietly, { keysOnly: true }).catch(() => null);
    /** @type {(step: Step) => boolean} */
    const isOvertaken = step => now !== null && step.some(({ key, before }) => now.get(key)?.revision !== before?.revision);
    this.overtaken.push(...batch.filter(isOvertaken));
    this.#putBack(batch.filter(step => !isOvertaken(step)));
    if (!skipsOvertaken || now === null) this.reason = 'somebody has changed keys after the preview.';
  }
}
