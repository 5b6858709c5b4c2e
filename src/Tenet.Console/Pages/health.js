// The verdict on a survey. The page has no rules: its server judges with the code of "tenetctl status".

import { call } from './api.js';

/** @typedef {import('./survey.js').Survey} Survey */
/** @typedef {import('./survey.js').Member} Member */
/** @typedef {import('./survey.js').Gap} Gap */
/** @typedef {'bad' | 'warn' | 'unknown' | 'info' | 'good'} Level */

/**
 * @typedef {object} Finding
 * @property {Level} level
 * @property {string} title A few words.
 * @property {string} text What was seen, and what follows from it.
 * @property {string} [remedy] What to do. Commands are in backticks.
 * @property {string} [code]
 * @property {string[]} [members] The names of those that it concerns.
 */

/** @typedef {{ role?: string, version?: string, lag?: string, level?: string }} JudgedMember */
/** @typedef {{ state: string, summary: string, findings?: (Omit<Finding, 'level'> & { level: string })[], members: JudgedMember[] }} Verdict */

/** @type {Record<string, Level>} */
const levels = { critical: 'bad', unknown: 'unknown', info: 'info' };

/** @type {(level: string) => Level} */
const drawnAs = level => levels[level] ?? 'warn';

/** @type {(text: string) => string} */
export const sentence = text => text.charAt(0).toUpperCase() + text.slice(1).replace(/[.?]?\s*$/, end => end.trim() || '.');

/** @type {(survey: Survey, code: string) => boolean} */
export const hasFinding = ({ verdict }, code) => verdict?.findings?.some(finding => finding.code === code) ?? false;

/** @type {(member: Member) => Level} */
export function levelOf({ gap, judged }) {
  if (gap?.kind === 'silent') return 'bad';
  return judged?.level ? drawnAs(judged.level) : 'good';
}

/** @type {(gap?: Gap) => { kind: string, text: string } | undefined} */
const sentGap = gap => gap && { kind: gap.needsSignIn ? 'login' : gap.kind, text: gap.text };

/**
 * @param {Survey} survey
 * @param {Member} member
 * @returns {object} A SurveyedMember of survey.proto.
 */
function surveyed(survey, member) {
  const { ID, name, isLearner, status, report, gap } = member;
  const [archive, takeover] = [survey.archives, survey.takeovers].map(replies => replies.find(reply => reply.member.ID === ID));
  return {
    listed: { ID, name, isLearner },
    status,
    gap: sentGap(gap),
    report: report && { ...report, members: [], quotas: [] },
    archive: archive?.answer,
    takeover: takeover?.answer,
    archive_gap: sentGap(takeover?.gap ?? archive?.gap),
    space: archive?.answer && { is_quota_for_bytes_in_use: survey.isQuotaForUse, has_upkeep: survey.hasUpkeep, growth: survey.growth },
  };
}

/** @type {(survey: Survey, signal: AbortSignal) => Promise<Verdict>} */
export const judge = (survey, signal) => call('console/verdict', { members: survey.members.map(member => surveyed(survey, member)) }, signal);

/** @type {(failure: Survey['failure']) => Finding} */
function unjudged(failure) {
  if (failure?.needsSignIn) return { level: 'unknown', title: 'Not signed in', text: "Sign in to see the cluster's health." };
  const text = !failure || failure.name === 'TimeoutError' ? 'The member does not answer in time.' : sentence(failure.message);
  const remedy = 'Open the console of another member, or run `tenetctl status`. This page keeps trying.';
  return { level: 'unknown', title: 'Cannot tell', text: `${text} Nothing is known about the other members.`, remedy };
}

/**
 * @param {Survey} survey
 * @returns {[Finding, ...Finding[]]} The worst first. If the cluster is well, the first says so.
 */
export function findingsOf({ verdict, failure }) {
  if (!verdict) return [unjudged(failure)];
  const findings = (verdict.findings ?? []).map(finding => ({ ...finding, level: drawnAs(finding.level) }));
  const [worst, ...others] = findings;
  return verdict.state === 'well' ? [{ level: 'good', title: 'Healthy', text: verdict.summary }, ...findings] : [worst, ...others];
}
