import { dateOf, listed } from './amounts.js';
import { button, h } from './dom.js';
import { Card, footnote, message, partialNote, warning } from './overview-card.js';
import { askAll } from './survey.js';
import { timeElement } from './times.js';

/**
 * @typedef {object} Events
 * @property {string} since_unix_nanos
 * @property {{ unix_nanos: string, kind: string, text: string }[]} [events]
 * @property {string} [healing]
 */

/** @typedef {import('./survey.js').Reply<Events>} Reply */
/** @typedef {{ date: Date, kind: string, text: string, witnesses: string[] }} Happening */

const shownMin = 5;
const shownMax = 100;

/** Members tell of one election at slightly different times, each by its own clock. */
const sameMilliseconds = 5000;

/**
 * @param {Reply[]} replies
 * @returns {Happening[]} The newest first. What several members tell is there once.
 */
function merged(replies) {
  const told = replies.flatMap(({ member, answer }) => (answer?.events ?? [])
    .map(({ unix_nanos: nanos, kind, text }) => ({ date: dateOf(nanos), kind, text, witness: member.title })));
  /** @type {Happening[]} */
  const all = [];
  for (const { witness, ...event } of told.sort((a, b) => b.date.getTime() - a.date.getTime())) {
    const same = all.find(one => one.text === event.text && one.date.getTime() - event.date.getTime() < sameMilliseconds && !one.witnesses.includes(witness));
    if (same) same.witnesses.push(witness);
    else if (all.length < shownMax) all.push({ ...event, witnesses: [witness] });
  }

  return all;
}

/** @type {(happening: Happening) => HTMLElement} */
const lineOf = ({ date, kind, text, witnesses }) => h('li', { 'data-level': kind === 'healing' ? 'warn' : 'unknown' },
  h('span', {}, text), h('small', {}, timeElement(date), ` · seen by ${listed(witnesses.sort())}`));

/** The elections and the healing that the members remember. */
export class EventsCard extends Card {
  /** @type {Reply[]} */
  #replies = [];
  #showsAll = false;

  constructor() {
    super('Elections and healing');
  }

  /** @param {import('./survey.js').Survey} survey */
  async update({ members }) {
    this.#replies = await askAll(members, 'tenet/usage/events');
    if (!this.isInUse) this.#paint();
  }

  #paint() {
    const replies = this.#replies;
    if (this.explain(replies, 'elections and healing')) return;
    const all = merged(replies);
    const shown = this.#showsAll ? all : all.slice(0, shownMin);
    const since = Math.min(...replies.flatMap(({ answer }) => answer ? Number(answer.since_unix_nanos) : []));
    const note = partialNote(replies);
    const turn = () => {
      this.#showsAll = !this.#showsAll;
      this.#paint();
    };
    const whole = all.length > 0 ? 'ready' : 'empty';
    this.show(note ? 'partial' : whole, note,
      ...replies.map(({ member, answer }) => answer?.healing && warning(`${member.title}: ${answer.healing}`)),
      all.length > 0 ? h('ol', { class: 'timeline' }, shown.map(lineOf)) : message('No election and no healing.'),
      footnote('The members remember nothing before ', timeElement(dateOf(String(since))), '. ',
        all.length > shownMin && button(turn, { text: this.#showsAll ? 'Show fewer' : `Show ${all.length - shownMin} more`, class: 'link' })));
  }
}
