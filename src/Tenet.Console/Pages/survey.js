// Asks all members how they are. The frame, the overview and the section Cluster show the same survey, so they never disagree.

import { call, callAt, codes, isMissing } from './api.js';
import { clusterFacts, noteMembers, readAbout } from './cluster-name.js';
import { judge } from './health.js';

const answerMilliseconds = 4000;
const takeoverMilliseconds = 30_000;
const spaceMilliseconds = 60_000;

/**
 * @typedef {object} Status
 * @property {{ revision: string, member_id: string }} header
 * @property {string} version
 * @property {string} [leader]
 * @property {string} [raftTerm]
 * @property {string} [raftAppliedIndex]
 * @property {string} [dbSize]
 * @property {string} [dbSizeInUse]
 * @property {string} [dbSizeQuota] etcd 3.5 does not tell it.
 * @property {string[]} [errors]
 */

/**
 * Why a member gave no answer. It is "silent" if it cannot be reached, and "unclear" if what went wrong says nothing about the member.
 * @typedef {{ kind: 'denied' | 'missing' | 'silent' | 'unclear', text: string, needsSignIn?: boolean }} Gap
 */

/**
 * @typedef {object} Member
 * @property {string} ID
 * @property {string} title Its name, or its ID if it has not started yet.
 * @property {boolean} isOwn Whether it serves this page's calls.
 * @property {string} [name]
 * @property {boolean} [isLearner]
 * @property {string[]} [clientURLs]
 * @property {Status} [status]
 * @property {Gap} [gap] Why there is no status.
 * @property {Report} [report] etcd and older members of Tenet give none.
 * @property {import('./health.js').JudgedMember} [judged] Its role, version and lag.
 */

/** @typedef {{ status: Status, archive?: ArchiveStatus }} Report The parts of a MemberReport that the page reads itself. */

/**
 * @template T
 * @typedef {{ member: Member, answer?: T, gap?: Gap }} Reply
 */

/** @typedef {{ revision?: string, unix_nanos?: string }} ArchivePoint */

/**
 * @typedef {object} ArchiveStatus
 * @property {string} now_unix_nanos
 * @property {string} [place]
 * @property {boolean} [is_writer]
 * @property {string} [key_id]
 * @property {ArchivePoint} [oldest]
 * @property {ArchivePoint} [archived]
 * @property {ArchivePoint} [copy]
 * @property {ArchivePoint} [proof]
 * @property {boolean} [is_proving]
 * @property {string[]} [problems]
 * @property {string[]} [last_objects]
 * @property {boolean} [is_checked]
 * @property {string} [obstacle]
 */

/**
 * @typedef {object} Survey
 * @property {number} time When it was made, by `performance.now()`.
 * @property {Member[]} members By name. Empty if they could not be listed.
 * @property {Reply<ArchiveStatus>[]} archives
 * @property {Reply<ArchiveStatus>[]} takeovers Whether each member could continue the archive. Empty if nobody writes one.
 * @property {import('./health.js').Verdict} [verdict] Absent after a failure.
 * @property {Member} [leader] The one that the members name for the latest term.
 * @property {boolean} [isQuotaForUse] Whether free pages are known not to count for the quota.
 * @property {boolean} [hasUpkeep] Whether the member that serves the page is known to compact and defragment by itself.
 * @property {import('./growth.js').Growth} [growth] That member's forecast.
 * @property {Error & { code?: number, needsSignIn?: boolean }} [failure] Why the members could not be listed or judged.
 */

/** @type {Survey | null} */
let latest = null;
let started = 0;
let shown = 0;

/**
 * For each member, the methods that it has refused for good. They are not called again, because each refusal would count among its failed calls.
 * @type {Map<string, Record<string, Gap>>}
 */
const refusals = new Map();
addEventListener('signed-in', () => refusals.clear());

/** @returns {Survey | null} Null until the first one is done. The window's event "survey" tells of each new one. */
export const latestSurvey = () => latest;

/**
 * @param {Error & { code?: number, needsSignIn?: boolean }} failure
 * @returns {Gap}
 */
function gapOf(failure) {
  if (failure.needsSignIn) {
    return { kind: 'unclear', text: 'It does not accept your sign-in. It has restarted, or it takes no certificate for a user.', needsSignIn: true };
  }
  if (failure.code === codes.denied) return { kind: 'denied', text: 'Only root may see this.' };
  if (isMissing(failure)) return { kind: 'missing', text: 'It runs etcd or an older Tenet.' };
  if (failure.name === 'TimeoutError') return { kind: 'silent', text: `No answer within ${answerMilliseconds / 1000} seconds.` };
  const isSilent = failure.code === codes.unavailable && !/certificate|handshake(?!.*deadline)/i.test(failure.message);
  return { kind: isSilent ? 'silent' : 'unclear', text: failure.message };
}

/**
 * @template T
 * @param {Member} member
 * @param {string} method
 * @param {object} [request]
 * @returns {Promise<Reply<T>>}
 */
async function askMember(member, method, request = {}) {
  const signal = AbortSignal.timeout(answerMilliseconds);
  try {
    let answer = member.isOwn ? await call(method, request, signal) : null;
    // Behind a load balancer, each call may reach another member.
    if (answer?.header?.member_id !== member.ID) answer = await callAt(member.ID, method, request, signal);
    if (answer.header?.member_id === member.ID) return { member, answer };
    return { member, gap: { kind: 'unclear', text: 'Another member answers at its address for clients. Set --advertise-client-urls.' } };
  } catch (failure) {
    return { member, gap: gapOf(/** @type {Error} */ (failure)) };
  }
}

/**
 * Gives an order that only one member may get. "tenetctl console" sends each call to its next endpoint, so there the order goes to the member's own URL.
 * That is out of reach behind a forwarded port, where one member answers all calls.
 * @param {string} id
 * @param {string} method
 * @param {object} [request]
 * @returns {Promise<unknown>}
 */
export async function orderMember(id, method, request = {}) {
  /** @type {(status: Promise<Status>) => Promise<boolean>} */
  const isIts = async status => (await status).header.member_id === id;
  const takesTurns = clusterFacts().server === 'tenetctl' && latest?.members.length !== 1;
  const usesOwnUrl = takesTurns && await isIts(callAt(id, 'maintenance/status', {}, AbortSignal.timeout(answerMilliseconds))).catch(() => false);
  return usesOwnUrl || !await isIts(call('maintenance/status')) ? callAt(id, method, request) : call(method, request);
}

/**
 * Calls one of Tenet's own methods at each member. Those that did not answer the survey are not waited for again.
 * @template T
 * @param {Member[]} members
 * @param {string} method
 * @returns {Promise<Reply<T>[]>}
 */
export const askAll = (members, method) => Promise.all(members.filter(member => member.name).map(async member => {
  const gap = member.gap ?? refusals.get(member.ID)?.[method];
  if (gap) return { member, gap };
  /** @type {Reply<T>} */
  const reply = await askMember(member, method);
  if (reply.gap?.kind === 'denied' || reply.gap?.kind === 'missing') refusals.set(member.ID, { ...refusals.get(member.ID), [method]: reply.gap });
  return reply;
}));

/**
 * @param {Member} member
 * @returns {Promise<Member>}
 */
async function withStatus(member) {
  if (!member.name) return { ...member, gap: { kind: 'silent', text: 'It has been added, and has not started yet.' } };
  /** @type {Reply<Report>[]} */
  const [{ answer: report, gap: lack }] = await askAll([member], 'tenet/status/report');
  /** @type {Reply<Status>} */
  const { answer, gap } = lack?.kind === 'missing' ? await askMember(member, 'maintenance/status') : { member, answer: report?.status, gap: lack };
  // It may come back as another program.
  if (gap?.kind === 'silent') refusals.delete(member.ID);
  return { ...member, report, status: answer, gap };
}

/** @type {(member: Member) => Promise<Reply<ArchiveStatus>[]>} */
const archiveOf = async member => member.report?.archive ? [{ member, answer: member.report.archive }] : askAll([member], 'tenet/backup/status');

/** @typedef {Pick<Survey, 'isQuotaForUse' | 'hasUpkeep' | 'growth'>} SpaceFacts */

/** @type {SpaceFacts} */
let spaceFacts = {};
let spaceDueAt = 0;
addEventListener('signed-in', () => { [spaceFacts, spaceDueAt] = [{}, 0]; });

/**
 * The status tells neither --quota-mode nor upkeep nor growth. The count of a prefix that nobody uses does.
 * @param {Reply<ArchiveStatus>[]} archives Like that count, they are answered only by Tenet and only to root.
 * @returns {Promise<SpaceFacts>}
 */
async function askSpaceFacts(archives) {
  if (performance.now() < spaceDueAt || !archives.some(({ answer }) => answer)) return spaceFacts;
  const answer = await call('tenet/usage/space', { prefix: btoa('\0\0\0\0') }, AbortSignal.timeout(answerMilliseconds)).catch(() => null);
  spaceDueAt = performance.now() + spaceMilliseconds;
  if (answer) spaceFacts = { isQuotaForUse: answer.is_quota_for_bytes_in_use, hasUpkeep: answer.has_upkeep, growth: answer.growth };
  return spaceFacts;
}

/** @type {{ basis: string, time: number, replies: Promise<Reply<ArchiveStatus>[]> } | null} */
let lastTakeovers = null;

/**
 * Has each member try whether it could continue the archive. That costs requests to the store, so the answers are kept for a while, unless a member changes.
 * @param {Reply<ArchiveStatus>[]} archives
 * @returns {Promise<Reply<ArchiveStatus>[]>}
 */
async function askTakeovers(archives) {
  const writers = archives.filter(({ answer }) => answer?.is_writer);
  const writer = (writers.find(({ member }) => member.status?.leader === member.ID) ?? writers[0])?.answer;
  if (!writer) return [];
  const basis = JSON.stringify(archives.map(({ member, answer, gap }) => [member.ID, gap?.kind, answer?.place, answer?.key_id, answer?.last_objects?.length]));
  if (lastTakeovers?.basis === basis && performance.now() - lastTakeovers.time < takeoverMilliseconds) return lastTakeovers.replies;
  const check = { objects: writer.last_objects, key_ids: archives.flatMap(({ answer }) => answer?.key_id || []) };
  /** @type {(reply: Reply<ArchiveStatus>) => Promise<Reply<ArchiveStatus>>} */
  const ask = async reply => reply.answer ? askMember(reply.member, 'tenet/backup/status', { check }) : reply;
  lastTakeovers = { basis, time: performance.now(), replies: Promise.all(archives.map(ask)) };
  return lastTakeovers.replies;
}

/** @returns {Promise<{ header: { member_id: string, cluster_id: string }, members: Member[] }>} */
async function listMembers() {
  const signal = AbortSignal.timeout(2 * answerMilliseconds);
  try {
    return await call('cluster/member/list', {}, signal);
  } catch (failure) {
    if (gapOf(/** @type {Error} */ (failure)).needsSignIn) throw failure;
    // A standby and a member that heals refuse the list, but have it in their report.
    return call('tenet/status/report', {}, signal).catch(() => { throw failure; });
  }
}

/** @type {(failure: Error) => Promise<Survey>} */
async function failed(failure) {
  await readAbout();
  return { time: performance.now(), members: [], archives: [], takeovers: [], failure };
}

/** @returns {Promise<Survey>} */
async function askCluster() {
  const [list] = await Promise.all([listMembers(), readAbout()]);
  noteMembers(list);
  const named = list.members.map(one => ({ ...one, title: one.name || BigInt(one.ID).toString(16), isOwn: one.ID === list.header.member_id }));
  const members = await Promise.all(named.sort((a, b) => a.title.localeCompare(b.title)).map(withStatus));
  const time = performance.now();
  const archives = (await Promise.all(members.map(archiveOf))).flat();
  const [takeovers, space] = await Promise.all([askTakeovers(archives), askSpaceFacts(archives)]);
  const facts = { time, members, archives, takeovers, ...space };
  const verdict = await judge(facts, AbortSignal.timeout(2 * answerMilliseconds));
  for (const [index, member] of members.entries()) member.judged = verdict.members[index];
  return { ...facts, verdict, leader: members.find(member => member.judged?.role === 'leader') };
}

/** Makes a new survey. One that is overtaken by a later one is dropped. */
export async function survey() {
  const turn = ++started;
  const made = await askCluster().catch(failed);
  if (turn < shown) return;
  shown = turn;
  latest = made;
  dispatchEvent(new CustomEvent('survey'));
  const own = made.members.find(member => member.isOwn)?.status;
  if (own) dispatchEvent(new CustomEvent('revision', { detail: Number(own.header.revision) }));
}

/** Makes a survey every five seconds while somebody can see the page. */
export function keepSurveying() {
  addEventListener('signed-in', survey);
  document.addEventListener('visibilitychange', () => {
    refusals.clear();
    if (!document.hidden) survey();
  });
  setInterval(() => {
    // Calls that hang must not pile up: a browser has six connections.
    const isRunning = shown < started;
    if (!document.hidden && !isRunning && !latest?.failure?.needsSignIn) survey();
  }, 5000);
  survey();
}
