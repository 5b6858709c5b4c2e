// The server writes a plan, and plans its undo. It keeps nothing, so the page sends it the plan, and notes what became of each step.

import { codes } from './api.js';
import { number } from './bytes.js';
import { codeOf, keysText, messageOf } from './key-scope.js';
import { joinNotes, leaveOut } from './plan.js';
import { clusterOfPage } from './same-cluster.js';
import { callUndo, notesOf, readPlan, readState, sentence } from './undo-calls.js';

/** @typedef {import('./plan.js').Change} Change */
/** @typedef {import('./plan.js').Plan} Plan */
/** @typedef {import('./plan.js').Step} Step */
/** @typedef {import('./key-scope.js').Work} Work */
/** @typedef {{ noWayBack: string | null, bytesMax: number, changesMax: number }} Outlook The limits are those of one request. */

// A plan that fits no request goes in parts. A part is one small transaction, so "Stop" takes effect after the next one.
const partChanges = 128;
const partBytes = 1 << 20;

// The server has not begun a request that it refuses so.
const refusals = [codes.invalid, codes.denied, codes.exhausted, codes.precondition, codes.unimplemented, codes.unauthenticated];

/**
 * @param {Step[]} steps
 * @param {(change: Change) => number} valueBytes
 * @returns {Step[][]}
 */
function partsOf(steps, valueBytes) {
  /** @type {Step[][]} */
  const parts = [];
  let [changes, bytes] = [Infinity, 0];
  for (const step of steps) {
    const size = step.reduce((sum, one) => sum + 64 + 2 * one.key.length + valueBytes(one), 0);
    if (changes + step.length > partChanges || bytes + size > partBytes) {
      parts.push([]);
      [changes, bytes] = [0, 0];
    }
    parts[parts.length - 1].push(step);
    changes += step.length;
    bytes += size;
  }
  return parts;
}

/** @type {(changes: Change[], size: (change: Change) => number) => number} */
const sumOf = (changes, size) => changes.reduce((sum, one) => sum + size(one), 0);

/**
 * Asks the server whether a plan can be undone, and how much of it may be sent at once.
 * @param {Plan} plan
 * @param {Work} work
 * @returns {Promise<Outlook>}
 */
export function readOutlook({ steps, scope }, work) {
  const changes = steps.flat();
  return callUndo('outlook', {
    writtenBytes: sumOf(changes, ({ key, after }) => key.length + (after?.value.length ?? 0)),
    replacedBytes: sumOf(changes, ({ key, before }) => before ? key.length + before.value.length : 0),
    deleted: scope && !scope.search ? scope.prefixes.slice(0, 100).map(prefix => ({ prefix: btoa(prefix) })) : [],
  }, work);
}

/**
 * The server writes a request in one revision if the member takes it as one transaction.
 * @param {Step[]} steps
 * @param {Outlook} outlook
 * @returns {boolean}
 */
function fitsRequest(steps, { bytesMax, changesMax }) {
  const changes = steps.flat();
  // Keys and values are in base64, between the names of their fields.
  const bytes = 200 + sumOf(changes, ({ key, after }) => 128 + (key.length + (after?.value.length ?? 0)) * 4 / 3);
  return changes.length > 0 && changes.length <= changesMax && bytes <= bytesMax;
}

/** @type {(content: import('./plan.js').Content | null) => object | null} */
const contentOf = content => content && { value: btoa(content.value), lease: content.lease };

/** @type {(step: Step) => boolean} */
const freesSpace = step => step.every(({ before, after }) => !after || after.value.length < (before?.value.length ?? 0));

export class SentPlan {
  /** @type {Map<Step, number | undefined>} With the revision of the write. That is 0 if it is not known, and undefined if somebody else has made it. */
  done = new Map();
  /** @type {Map<Step, string>} With the reason. */
  skipped = new Map();
  /** @type {Set<Step>} Nobody has said whether they are written. */
  uncertain = new Set();
  revisionBefore = 0;
  hasConflicts = false;
  /** Why it stopped. Empty if it went through. */
  reason = '';
  #isPrefixFull = false;
  #outlook;

  /**
   * @param {Plan} plan
   * @param {Outlook} outlook
   */
  constructor(plan, outlook) {
    this.plan = plan;
    this.#outlook = outlook;
  }

  /** @returns {Step[]} */
  get waiting() {
    return this.plan.steps.filter(step => !this.done.has(step) && !this.skipped.has(step) && !this.uncertain.has(step));
  }

  /** @returns {Step[]} The steps that this page may have written. */
  get written() {
    return this.plan.steps.filter(step => this.done.get(step) !== undefined || this.uncertain.has(step));
  }

  /**
   * Has the rest written. It never throws, and a part that is under way is awaited, so the lists are exact.
   * @param {Work} work
   * @param {boolean} stopsAtConflict
   * @returns {Promise<void>}
   */
  async write(work, stopsAtConflict) {
    this.#isPrefixFull = false;
    await this.#sendAll(this.waiting, work, stopsAtConflict);
    if (!this.#isPrefixFull) return;
    // The server may have seen only one part, so the page has to bring forward what frees space.
    const rest = this.waiting;
    await this.#sendAll([...rest.filter(freesSpace), ...rest.filter(step => !freesSpace(step))], work, stopsAtConflict);
  }

  /**
   * @param {Step[]} steps
   * @param {Work} work
   * @param {boolean} stopsAtConflict
   * @returns {Promise<void>}
   */
  async #sendAll(steps, { signal, report }, stopsAtConflict) {
    this.reason = '';
    for (const part of fitsRequest(steps, this.#outlook) ? [steps] : partsOf(steps, one => one.after?.value.length ?? 0)) {
      report(`Writing: ${number(this.done.size)} of ${keysText(this.plan.steps.length)}…`);
      this.reason = signal.aborted ? 'you asked for it.' : await this.#send(part, stopsAtConflict);
      if (this.reason) return;
    }
  }

  /**
   * @param {Step[]} part
   * @param {boolean} stopsAtConflict
   * @returns {Promise<string>} Why the run must stop; empty if it can go on.
   */
  async #send(part, stopsAtConflict) {
    const changes = part.flatMap(step => step.map(({ key, before, after }, i) =>
      ({ key: btoa(key), before: before && { revision: before.revision }, after: contentOf(after), isTied: i > 0 })));
    try {
      const outcome = await callUndo('write', { cluster: clusterOfPage(), revision: this.plan.revision, changes, stopsAtConflict });
      this.revisionBefore ||= outcome.revisionBefore;
      this.#isPrefixFull = outcome.isPrefixFull === true;
      this.#note(part, outcome.settled, notesOf(outcome.skipped));
      return outcome.stop ? sentence(outcome.stop) : '';
    } catch (failure) {
      if (!refusals.includes(codeOf(failure))) for (const step of part) this.uncertain.add(step);
      return messageOf(failure);
    }
  }

  /**
   * @param {Step[]} part
   * @param {{ key: string, revision?: number }[]} settled
   * @param {import('./plan.js').Note[]} notes
   * @returns {void}
   */
  #note(part, settled, notes) {
    const revisions = new Map(settled.map(({ key, revision }) => [atob(key), revision]));
    this.hasConflicts ||= notes.some(note => note.name === 'conflicts');
    const noteOf = new Map(notes.flatMap(note => note.keys.map(key => [key, note])));
    for (const step of part) {
      const note = noteOf.get(step[0].key);
      if (revisions.has(step[0].key)) this.done.set(step, revisions.get(step[0].key));
      else if (note?.name === 'unknown') this.uncertain.add(step);
      else if (note) this.skipped.set(step, note.text);
    }
  }

  /**
   * Gets the plan that takes back what was written, and nothing else.
   * @param {Work} work
   * @param {import('./plan-dialog.js').LeaseChoices} choices
   * @returns {Promise<Plan>}
   */
  async readUndo(work, choices) {
    const { written } = this;
    const revisions = new Map(written.flatMap(step => step.map(({ key }) => [key, this.done.get(step)])));
    const { scope, valuesAt = 0 } = this.plan;
    // The revision just before the first write is the last one that a compaction takes.
    const past = new Map((scope ? await readState(scope, this.revisionBefore || valuesAt, work, key => revisions.has(key)) : []).map(one => [one.key, one]));
    const whole = written.flat().map(one => [scope ? { ...one, before: past.get(one.key) ?? null } : one]).filter(([one]) => one.before || one.after);
    /** @type {Plan[]} */
    const plans = [];
    const parts = partsOf(whole, ({ before, after }) => (before?.value.length ?? 0) + (after?.value.length ?? 0));
    for (const part of parts) {
      work.report(`Comparing: part ${number(plans.length + 1)} of ${number(parts.length)}…`);
      const changes = part.map(([{ key, before, after }]) =>
        ({ key: btoa(key), before: contentOf(before), after: after && revisions.get(key) ? { revision: revisions.get(key) } : contentOf(after) }));
      plans.push(await readPlan('inverse', { changes, ...choices }, { ...work, report: () => {} }));
    }
    return joinInverses(written, plans);
  }
}

/**
 * @param {Step[]} written
 * @param {Plan[]} plans The ways back from its parts.
 * @returns {Plan} One plan, in which the halves of a move are one step again.
 */
function joinInverses(written, plans) {
  const inverses = new Map(plans.flatMap(plan => plan.steps.flat()).map(one => [one.key, one]));
  const leftOut = joinNotes(plans.flatMap(plan => plan.leftOut));
  const kept = new Set(leftOut.flatMap(note => note.keys));
  const tied = new Set(written.filter(step => step.some(one => kept.has(one.key))).flat().map(one => one.key));
  const steps = written.map(step => step.flatMap(one => inverses.get(one.key) ?? [])).filter(step => step.length > 0);
  const warnings = joinNotes(plans.flatMap(plan => plan.warnings ?? []));
  const controllers = plans.find(plan => plan.controllers)?.controllers;
  const plan = { steps, equal: 0, notes: [], leftOut, warnings, controllers, revision: plans.at(-1)?.revision };
  return leaveOut(plan, one => tied.has(one.key), 'the other half of their move is');
}
