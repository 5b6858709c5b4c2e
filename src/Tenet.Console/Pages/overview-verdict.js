import { listed } from './amounts.js';
import { draw, h, isInUse, repaint } from './dom.js';
import { findingsOf } from './health.js';

/** @typedef {import('./health.js').Finding} Finding */

const ring = 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18z';
const signs = {
  good: `${ring}M8 12.5l2.7 2.7L16 9.5`,
  warn: 'M12 4L2.5 20h19zM12 10v4.5M12 17.3h.01',
  bad: `${ring}M9 9l6 6M15 9l-6 6`,
  unknown: `${ring}M9.5 9.5a2.5 2.5 0 1 1 3.5 2.3c-.7.4-1 .9-1 1.7M12 16.8h.01`,
  info: `${ring}M12 11v5.5M12 7.7h.01`,
};

/** The section Cluster has buttons for these. */
const maintained = ['no-space', 'quota-nearly-full', 'member-not-started'];

/** @type {(text: string) => (Node | string)[]} */
const withCommands = text => text.split('`').map((part, i) => i % 2 === 1 ? h('code', {}, part) : part);

/** @type {(finding: Finding) => HTMLElement} */
const lineOf = ({ level, title, text, remedy, code = '', members = [] }) => h('div', { class: 'finding', 'data-level': level },
  draw('svg', { viewBox: '0 0 24 24', class: 'icon', 'aria-hidden': 'true' }, draw('path', { d: signs[level] })),
  h('div', {},
    h('h2', {}, level === 'good' ? 'The cluster is healthy' : title),
    h('p', {}, text, members.some(name => !`${title} ${text}`.includes(name)) && ` This concerns ${listed(members)}.`),
    remedy && h('p', { class: 'advice' }, ...withCommands(remedy), ' ', maintained.includes(code) && h('a', { href: '#cluster' }, 'Go to maintenance'))));

/** Is the cluster well, and if not, why and what to do. */
export class Verdict {
  /** @type {HTMLElement} */
  element = h('section', { class: 'verdict', 'aria-label': 'Health' }, lineOf({ level: 'unknown', title: 'Checking…', text: 'The members are being asked.' }));
  #shown = '';

  /** @param {import('./survey.js').Survey} survey */
  update(survey) {
    const findings = findingsOf(survey);
    const text = JSON.stringify(findings);
    // A command that somebody has selected stays selected.
    if (text === this.#shown || isInUse(this.element)) return;
    this.#shown = text;
    repaint(this.element, ...findings.map(lineOf));
  }
}
