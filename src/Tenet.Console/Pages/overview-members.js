import { counted } from './amounts.js';
import { size } from './bytes.js';
import { h } from './dom.js';
import { levelOf } from './health.js';
import { Card } from './overview-card.js';

/** @typedef {import('./survey.js').Survey} Survey */
/** @typedef {import('./survey.js').Member} Member */

/** The members are asked one after another, so a busy cluster always shows some lag. */
const lagShownMin = 100;

/** @type {(member: Member) => string} */
function stateOf(member) {
  if (!member.name) return 'not started';
  if (!member.status) return member.gap?.kind === 'silent' ? 'no answer' : 'not known';
  const lag = Number(member.judged?.lag ?? 0);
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
      h('strong', { title: member.judged?.version }, member.title),
      h('span', { class: member === survey.leader ? 'tag' : 'hint' }, member.judged?.role),
      h('span', { class: member.gap?.kind === 'silent' ? 'problem' : 'hint' }, stateOf(member))))));
  }
}
