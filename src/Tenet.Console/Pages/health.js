// What a survey says about the whole cluster: whether it is well, and if not, why and what to do.

import { counted, listed } from './amounts.js';
import { size } from './bytes.js';
import { growthText, isFullSoon } from './growth.js';

/** etcd refuses writes at a member whose applied index is so far behind. */
const lagMax = 5000;
export const quotaPartMax = 0.8;

/** @typedef {import('./survey.js').Survey} Survey */
/** @typedef {import('./survey.js').Member} Member */
/** @typedef {'bad' | 'warn' | 'unknown' | 'good'} Level */

/**
 * @typedef {object} Finding
 * @property {Level} level
 * @property {string} title A few words.
 * @property {string} text What was seen, and what follows from it.
 * @property {string} [advice] What to do. Commands are in backticks.
 * @property {string} [section] The section in which to do it.
 */

/** @type {Level[]} */
const worstFirst = ['bad', 'warn', 'unknown', 'good'];

/** @type {(members: Member[]) => string} */
const namesOf = members => listed(members.map(member => member.title));

/** @type {(member: Member) => string[]} */
const errorsOf = member => member.status?.errors ?? [];

/** @type {(text: string) => string} */
export const sentence = text => text.charAt(0).toUpperCase() + text.slice(1).replace(/[.?]?\s*$/, end => end.trim() || '.');

/** @type {(survey: Survey, alarm: string) => boolean} */
export const hasAlarm = ({ members }, alarm) => members.some(member => errorsOf(member).some(text => text.includes(`alarm:${alarm}`)));

/**
 * @param {Survey} survey
 * @param {Member} member
 * @returns {number} How many entries it has applied less than the member that is furthest.
 */
export function lagOf({ members }, member) {
  const applied = members.map(one => Number(one.status?.raftAppliedIndex ?? 0));
  return Math.max(...applied) - Number(member.status?.raftAppliedIndex ?? 0);
}

/**
 * @param {Member} member
 * @returns {Level} How this one member is.
 */
export function levelOf(member) {
  if (member.gap) return member.gap.kind === 'silent' ? 'bad' : 'unknown';
  return errorsOf(member).some(text => !/^member .* heals: /s.test(text)) ? 'warn' : 'good';
}

/**
 * @param {NonNullable<Survey['failure']>} failure
 * @returns {Finding}
 */
function unlisted(failure) {
  if (failure.needsSignIn) return { level: 'unknown', title: 'Not signed in', text: "Sign in to see the cluster's health." };
  const text = failure.name === 'TimeoutError' ? 'The member does not answer in time.' : sentence(failure.message);
  const advice = 'Open the console of another member, or run `tenetctl endpoint status --cluster`. This page keeps trying.';
  return { level: 'unknown', title: 'Cannot tell', text: `${text} Nothing is known about the other members.`, advice };
}

/**
 * @param {Survey} survey
 * @returns {string} What the members that do not answer mean for writes.
 */
function marginOf({ members, leader }) {
  const voters = members.filter(member => !member.isLearner);
  const answering = voters.filter(member => member.status).length;
  const spare = answering - (Math.floor(voters.length / 2) + 1);
  const count = `${answering} of ${counted(voters.length, 'voter')} ${answering === 1 ? 'answers' : 'answer'}`;
  if (spare > 0) return `${count}, so the cluster bears ${counted(spare, 'more failure')}.`;
  if (spare === 0) return `${count}. One more failure stops all writes.`;
  return leader ? `${count}, but a leader is still named: the members may reach each other, and only not at their addresses for clients.` : `${count}.`;
}

/**
 * A member that heals from a lost disk does not answer either. It must be left alone, so `healing` speaks for it.
 * @type {(survey: Survey) => Finding[]}
 */
function absences(survey) {
  const healers = healingStatesOf(survey);
  const silent = survey.members.filter(member => member.name && member.gap?.kind === 'silent' && !healers.has(member.title));
  if (silent.length === 0) return [];
  const causes = [...new Set(silent.map(member => sentence(member.gap?.text ?? '')))];
  return [{
    level: 'warn',
    title: `${namesOf(silent)} ${silent.length === 1 ? 'does' : 'do'} not answer`,
    text: `${causes.join(' ')} ${marginOf(survey)}`,
    advice: 'Read the last line of the log there, and start the member again. If its machine is gone, run `tenetctl member replace`.',
  }];
}

/** @type {(survey: Survey) => Finding[]} */
const newcomers = ({ members }) => members.filter(member => !member.name).map(member => ({
  level: 'warn',
  title: 'A new member has not started',
  text: `The member ${member.title} has been added${member.isLearner ? ' as a learner' : ', and counts for the majority'}.`,
  advice: 'Start it with `--initial-cluster-state=existing`, or remove it.',
  section: 'cluster',
}));

/** @type {(survey: Survey) => Finding[]} */
function doubts({ members }) {
  if (members.some(member => member.gap?.kind === 'denied')) {
    return [{ level: 'unknown', title: 'Cannot tell', text: 'This cluster tells only root how its members are.', advice: 'Sign in as root to see it.' }];
  }

  return members.filter(member => member.gap && member.gap.kind !== 'silent').map(member => ({
    level: 'unknown',
    title: 'Cannot tell',
    text: `${member.title} cannot be asked. ${sentence(member.gap?.text ?? '')}`,
    advice: member.gap?.needsSignIn
      ? 'Sign in again.'
      : 'The members ask each other at their client URLs, and must trust the certificates there. `tenetctl console --cacert …` asks each member itself.',
  }));
}

/** @type {(survey: Survey) => Finding[]} */
function leadership({ members, leader }) {
  const lost = members.filter(member => member.status && !Number(member.status.leader ?? 0));
  if (lost.length === 0) return [];
  if (!leader) {
    return [{
      level: 'bad',
      title: 'No leader',
      text: `${namesOf(lost)} ${lost.length === 1 ? 'knows' : 'know'} of no leader, and cannot serve writes or linearizable reads.`,
      advice: 'An election takes a few seconds. If this lasts, bring back a majority of the voters, and check the network between them.',
    }];
  }

  return [{
    level: 'warn',
    title: `${namesOf(lost)} ${lost.length === 1 ? 'is' : 'are'} cut off`,
    text: `${leader.title} leads, but ${namesOf(lost)} ${lost.length === 1 ? 'does' : 'do'} not hear it. Clients of such a member cannot write.`,
    advice: 'Check the network and the certificates between the members.',
  }];
}

/** @type {(survey: Survey) => Finding[]} */
const laggards = survey => survey.members.filter(member => member.status && lagOf(survey, member) > lagMax).map(member => ({
  level: 'warn',
  title: `${member.title} is behind`,
  text: `It has ${counted(lagOf(survey, member), 'entry', 'entries')} still to apply. Its watchers hear of changes late.`,
  advice: 'A member that has just started catches up by itself. If the number grows, check its disk and its network.',
}));

/** @type {(survey: Survey) => Finding[]} */
function space(survey) {
  const chores = survey.isQuotaForUse ? ' and compact' : ', compact, and defragment each member';
  const advice = `Raise the quota, or delete what is not needed${survey.hasUpkeep ? '. Upkeep does the rest, on the members that have it' : chores}.`;
  if (hasAlarm(survey, 'NOSPACE')) {
    const text = 'The alarm NOSPACE is raised, so the cluster refuses writes. Reads and deletions work.';
    return [{ level: 'bad', title: 'Out of space', text, advice: survey.hasUpkeep ? advice : `${advice} Then clear the alarm.`, section: 'cluster' }];
  }

  const field = survey.isQuotaForUse ? 'dbSizeInUse' : 'dbSize';
  const sizes = survey.members.map(({ title, status }) => ({ title, used: Number(status?.[field] ?? 0), quota: Number(status?.dbSizeQuota ?? 0) }));
  const [fullest] = sizes.filter(({ quota }) => quota > 0).sort((a, b) => b.used / b.quota - a.used / a.quota);
  if (!fullest || fullest.used < quotaPartMax * fullest.quota) return [];
  return [{
    level: 'warn',
    title: 'Near the quota',
    text: `The database of ${fullest.title} has ${size(fullest.used)} of ${size(fullest.quota)}. At the quota, the cluster refuses writes.`,
    advice: `${advice} The quota is \`--quota-backend-bytes\`.`,
    section: 'cluster',
  }];
}

/** @type {(survey: Survey) => Finding[]} */
function growing({ growth }) {
  if (!growth || !isFullSoon(growth)) return [];
  const more = growth.is_limit_disk ? 'enlarge the disk' : 'raise `--quota-backend-bytes`';
  const advice = `Delete what is not needed, limit the prefix with \`tenetctl quota set\`, or ${more}.`;
  return [{ level: 'warn', title: 'Live data grows', text: growthText(growth), advice }];
}

/** @type {(survey: Survey) => Finding[]} */
function corruption(survey) {
  if (!hasAlarm(survey, 'CORRUPT')) return [];
  return [{
    level: 'bad',
    title: 'Members have different data',
    text: 'The alarm CORRUPT is raised. Members of Tenet replace the data that is wrong, which ends the alarm.',
    advice: 'If it stays, find the wrong member with `tenetctl endpoint hashkv --cluster`, and replace it before you clear the alarm.',
  }];
}

/** @type {(survey: Survey) => Map<string, string>} By the member's name. */
function healingStatesOf({ members }) {
  /** @type {Map<string, string>} */
  const states = new Map();
  for (const member of members) {
    for (const text of errorsOf(member)) {
      const [, peer, state] = /^member (.*) heals: (.*)$/s.exec(text) ?? [];
      // A member knows more of itself than the others do.
      if (text.startsWith('healing: ')) states.set(member.title, text.slice('healing: '.length));
      else if (peer && !states.has(peer)) states.set(peer, state);
    }
  }

  return states;
}

/** @type {(survey: Survey) => Finding[]} */
const healing = survey => [...healingStatesOf(survey)].map(([name, state]) => {
  const isSilent = survey.members.some(member => member.title === name && member.gap?.kind === 'silent');
  const facts = `Its state is ${sentenceEnd(state)}${isSilent ? ` It serves no clients. ${marginOf(survey)}` : ''}`;
  return state.startsWith('needs-operator')
    ? { level: 'bad', title: `${name} cannot heal`, text: `Its data is damaged. ${facts}`, advice: 'Its log says what to run.' }
    : { level: 'warn', title: `${name} is healing`, text: `Its data is damaged or lost. ${facts}`, advice: 'Leave it running.' };
});

/** @type {(text: string) => string} */
const sentenceEnd = text => text.replace(/\.?\s*$/, '.');

/** @type {(survey: Survey) => Finding[]} */
const otherErrors = ({ members }) => members.flatMap(member => errorsOf(member)
  .filter(text => !/alarm:(NOSPACE|CORRUPT)|no leader|^healing: |^member .* heals: /s.test(text))
  .map(text => ({ level: 'warn', title: `${member.title} reports an error`, text: sentence(text) })));

/** @type {(survey: Survey) => Finding[]} */
function archive({ archives }) {
  const writers = archives.filter(({ answer }) => answer?.is_writer);
  const problems = writers.flatMap(({ answer }) => answer?.problems ?? []);
  if (problems.length > 0) {
    const advice = `The log of ${namesOf(writers.map(({ member }) => member))} has more. Clients notice nothing, but a restore may lack data.`;
    return [{ level: 'warn', title: 'The archive is not well', text: problems.map(sentence).join(' '), advice }];
  }

  if (writers.length > 0) return [];
  const unasked = archives.filter(({ member, gap }) => member.status && (gap?.kind === 'silent' || gap?.kind === 'unclear'));
  if (unasked.length > 0) {
    return [{ level: 'unknown', title: 'Cannot tell', text: `${namesOf(unasked.map(({ member }) => member))} did not say how the archive is.` }];
  }

  // A member that gave no answer may be the writer. Its own finding says that something is not known.
  const isUnwritten = archives.some(({ answer }) => answer?.place) && archives.every(({ member }) => member.status);
  if (!isUnwritten) return [];
  return [{
    level: 'warn',
    title: 'Nobody writes the archive',
    text: 'An archive is configured, but no member says that it writes it.',
    advice: 'A new leader begins within seconds. If this lasts, give all members the same `--backup-url`, and read their logs.',
  }];
}

/** @type {(reply: Survey['takeovers'][number]) => Finding[]} */
export function takeoverOf({ member, answer, gap }) {
  if (answer?.obstacle) {
    return [{ level: 'warn', title: 'The archive is not well', text: `${member.title} could not continue the archive: ${answer.obstacle}.` }];
  }

  if (answer?.is_checked) return [];
  const cause = gap?.text ?? 'It runs an older Tenet.';
  return [{ level: 'unknown', title: 'Cannot tell', text: `Cannot tell whether ${member.title} could continue the archive. ${cause}` }];
}

/**
 * A member without a status has a finding of its own.
 * @type {(survey: Survey) => Finding[]}
 */
const takeovers = survey => survey.takeovers.filter(({ member }) => member.status).flatMap(takeoverOf);

/**
 * Judges a survey. It is good only if every member has answered and none has a complaint.
 * @param {Survey} survey
 * @returns {[Finding, ...Finding[]]} The worst first. A cluster that is well has one finding, which says so.
 */
export function findingsOf(survey) {
  if (survey.failure) return [unlisted(survey.failure)];
  const checks = [leadership, corruption, space, growing, healing, absences, newcomers, laggards, otherErrors, doubts, archive, takeovers];
  const [worst, ...others] = checks.flatMap(check => check(survey)).sort((a, b) => worstFirst.indexOf(a.level) - worstFirst.indexOf(b.level));
  if (worst) return [worst, ...others];
  const { length } = survey.members;
  const members = length === 1 ? 'The only member answers and leads.' : `All ${length} members answer and keep up with the leader.`;
  return [{ level: 'good', title: 'Healthy', text: `${members} No alarm is raised.` }];
}
