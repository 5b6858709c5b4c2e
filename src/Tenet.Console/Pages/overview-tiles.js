import { rounded } from './amounts.js';
import { size } from './bytes.js';
import { h } from './dom.js';
import { hasFinding } from './health.js';
import { bar } from './overview-card.js';

/** @typedef {import('./survey.js').Survey} Survey */
/** @typedef {[value: string, note: string, picture?: HTMLElement]} Figure */

/** The rate of revisions covers so many milliseconds at most. */
const rateSpan = 30_000;

/** @type {Figure} */
const unknown = ['–', 'not known'];

/** @type {(title: string, figure: Figure) => HTMLElement} */
const tile = (title, [value, note, picture]) => h('div', { class: 'tile' },
  h('dt', {}, title), h('dd', {}, h('strong', {}, value), picture, h('small', {}, note)));

/** @type {(survey: Survey) => Figure} */
function membersOf({ members, leader }) {
  if (members.length === 0) return unknown;
  if (members.some(({ gap }) => gap?.kind === 'denied')) return [`? of ${members.length}`, 'only root may see this'];
  const answering = members.filter(member => member.status).length;
  return [`${answering} of ${members.length}`, leader ? `${leader.title} leads` : 'no leader'];
}

/** @type {(survey: Survey) => Figure} */
function databaseOf(survey) {
  const [largest] = survey.members.flatMap(member => member.status ?? []).sort((a, b) => Number(b.dbSize) - Number(a.dbSize));
  if (!largest) return unknown;
  const [file = 0, used = 0, quota = 0] = [largest.dbSize, largest.dbSizeInUse, largest.dbSizeQuota].map(value => Number(value ?? 0));
  if (quota <= 0) return [size(file), `${size(used)} in use, quota ${quota < 0 ? 'off' : 'not known'}`];
  const picture = bar(quota, used, file - used);
  if (hasFinding(survey, 'no-space')) picture.dataset.level = 'bad';
  else if (hasFinding(survey, 'quota-nearly-full')) picture.dataset.level = 'warn';
  return [size(file), `${size(used)} in use, ${`quota ${size(quota)}`.replaceAll(' ', '\u00a0')}`, picture];
}

/** The few figures that say how large and how busy the cluster is. */
export class Tiles {
  /** @type {HTMLElement} */
  element = h('dl', { class: 'tiles' });
  /** @type {{ time: number, revision: number }[]} */
  #revisions = [];
  /** @type {Survey | null} */
  #survey = null;
  /** @type {Figure} */
  #calls = ['–', 'measuring…'];

  constructor() {
    this.#paint();
  }

  /** @param {Survey} survey */
  update(survey) {
    const revision = Math.max(0, ...survey.members.map(member => Number(member.status?.header.revision ?? 0)));
    const recent = this.#revisions.filter(({ time }) => time > survey.time - rateSpan && time < survey.time);
    this.#revisions = revision > 0 ? [...recent, { time: survey.time, revision }] : [];
    this.#survey = survey;
    this.#paint();
  }

  /** @param {Figure} figure What the card of the callers has measured. */
  showCalls(figure) {
    this.#calls = figure;
    this.#paint();
  }

  /** @returns {Figure} */
  #writes() {
    const [first, last] = [this.#revisions[0], this.#revisions.at(-1)];
    if (!first || !last) return unknown;
    const seconds = (last.time - first.time) / 1000;
    if (seconds < 0.5) return ['–', 'measuring…'];
    return [rounded(Math.max(0, last.revision - first.revision) / seconds), `new revisions, last ${Math.round(seconds)} s`];
  }

  #paint() {
    const survey = this.#survey;
    /** @type {Figure} */
    const waiting = ['–', 'loading…'];
    this.element.replaceChildren(
      tile('Members that answer', survey ? membersOf(survey) : waiting),
      tile('Database', survey ? databaseOf(survey) : waiting),
      tile('Writes per second', survey ? this.#writes() : waiting),
      tile('Calls per second', this.#calls));
  }
}
