import { counted } from './amounts.js';
import { size } from './bytes.js';
import { h } from './dom.js';
import { lagOf, levelOf } from './health.js';
import { Card } from './overview-card.js';

/** @typedef {import('./survey.js').Survey} Survey */
/** @typedef {import('./survey.js').Member} Member */

/** The members are asked one after another, so a busy cluster always shows some lag. */
const lagShownMin = 100;

/** @type {(survey: Survey, member: Member) => string} */
function roleOf({ leader }, member) {
  if (member === leader) return 'leader';
  if (member.isLearner) return 'learner';
  if (!member.status) return '';
  return Number(member.status.leader ?? 0) ? 'follower' : 'no leader';
}

/** @type {(survey: Survey, member: Member) => string} */
function stateOf(survey, member) {
  if (!member.name) return 'not started';
  if (!member.status) return member.gap?.kind === 'silent' ? 'no answer' : 'not known';
  const lag = lagOf(survey, member);
  return lag >= lagShownMin ? `${counted(lag, 'entry', 'entries')} behind` : size(Number(member.status.dbSize ?? 0));
}

/** Each member in one line. */
export class MembersCard extends Card {
  constructor() {
    super('Members', h('a', { href: '#cluster' }, 'Details'));
  }

  /** @param {Survey} survey */
  update(survey) {
    const isWhole = survey.members.every(member => member.status);
    this.show(isWhole ? 'ready' : 'partial', h('ul', { class: 'members' }, survey.members.map(member => h('li', {},
      h('span', { class: `dot ${levelOf(member)}` }),
      h('strong', {}, member.title),
      h('span', { class: member === survey.leader ? 'tag' : 'hint' }, roleOf(survey, member)),
      h('span', { class: member.gap?.kind === 'silent' ? 'problem' : 'hint' }, stateOf(survey, member))))));
  }
}
