import { counted } from './amounts.js';
import { codes, isMissing, user } from './api.js';
import { number } from './bytes.js';
import { button, choice, h } from './dom.js';
import { growthText } from './growth.js';
import { hasFinding, sentence } from './health.js';
import { Card, footnote, message } from './overview-card.js';
import { quotaTable } from './overview-quotas.js';
import { crumbs, remedies, spaceTable, totals } from './overview-space-table.js';
import { askSpace, countSpace } from './space-count.js';
import { timeElement } from './times.js';

/** @typedef {import('./space-count.js').Space} Space */
/** @typedef {import('./overview-space-table.js').List} List */
/** @typedef {{ space: Space, date: Date }} Count */

const shownMin = 8;
const keptMax = 50;

/** A count reads every key, so a member is asked again only when somebody comes back to one that is older than this. */
const freshMilliseconds = 60_000;

/** @type {[List, string][]} */
const lists = [['prefixes', 'Largest'], ['writtenPrefixes', 'Most written'], ['largestKeys', 'Largest keys'], ['writtenKeys', 'Most rewritten']];

/** @type {(space: Space) => string} */
function meaningOf({ isPaged, isMixed, compacted }) {
  if (isPaged) return `${isMixed ? 'A compaction made the count go on at a later revision. ' : ''}This server does not tell what its history takes.`;
  return compacted ? `History and writes are those since the compaction at ${number(compacted)}.` : 'The history has never been compacted.';
}

/** What takes the space and what gets the writes, by prefix. */
export class SpaceCard extends Card {
  #prefix = '';
  /** @type {List} */
  #list = 'prefixes';
  #showsAll = false;
  /** @type {Map<string, Count>} */
  #counts = new Map();
  /** @type {AbortController | null} */
  #running = null;
  /** Whether the server cannot count, and whether somebody has agreed that the page does it. */
  #isPaged = false;
  #mayPage = false;
  /** @type {boolean | null} */
  #hadAlarm = null;

  constructor() {
    const tools = h('div', { class: 'card-tools' });
    super('Space and writes', tools);
    const take = (/** @type {List} */ list) => {
      this.#list = list;
      this.#paint();
    };
    tools.append(choice('Order', lists, this.#list, take), button(() => this.recount(), { icon: 'refresh', title: 'Count again (r)', class: 'quiet' }));
  }

  /** @param {string} prefix */
  open(prefix) {
    if (prefix !== this.#prefix) this.#showsAll = false;
    this.#prefix = prefix;
    this.#running?.abort();
    const count = this.#counts.get(prefix);
    const isFresh = count && (this.#isPaged || Date.now() - count.date.getTime() < freshMilliseconds);
    if (isFresh) this.#paint();
    else this.#count();
  }

  /** Ends a count that nobody waits for. */
  close() {
    this.#running?.abort();
    this.#mayPage = false;
  }

  /** Drops what another user has seen. */
  forget() {
    this.close();
    this.#counts.clear();
    this.say('loading', 'Loading…');
  }

  recount() {
    this.#mayPage ||= this.#counts.size > 0;
    this.#counts.clear();
    this.#count();
  }

  /** @param {import('./survey.js').Survey} survey */
  update(survey) {
    const isFull = hasFinding(survey, 'no-space');
    const hasChanged = this.#hadAlarm !== null && isFull !== this.#hadAlarm;
    this.#hadAlarm = isFull;
    if (hasChanged && !this.#isPaged) this.recount();
  }

  async #count() {
    const prefix = this.#prefix;
    this.#running?.abort();
    if (this.#isPaged && !this.#mayPage) {
      this.#offer();
      return;
    }

    const { signal } = this.#running = new AbortController();
    try {
      const space = await (this.#isPaged ? this.#page(prefix, signal) : this.#ask(prefix, signal));
      if (signal.aborted) return;
      if (this.#counts.size >= keptMax) this.#counts.clear();
      this.#counts.set(prefix, { space, date: new Date() });
      this.#paint();
    } catch (failure) {
      if (!signal.aborted) this.#fail(/** @type {Error} */ (failure));
    }
  }

  /** @type {(prefix: string, signal: AbortSignal) => Promise<Space>} */
  #ask = (prefix, signal) => {
    // Most answers come at once. The rows stay meanwhile, so that the page does not jump.
    const waiting = setTimeout(() => signal.aborted || this.show('loading', this.#place(), message('Counting…')), 300);
    return askSpace(prefix, signal).finally(() => clearTimeout(waiting));
  };

  /** @type {(prefix: string, signal: AbortSignal) => Promise<Space>} */
  #page = (prefix, signal) => {
    const meter = h('progress', { 'aria-label': 'Keys that have been read' });
    const text = h('span', {}, 'Counting…');
    const stop = () => {
      this.close();
      this.#offer();
    };
    this.show('loading', this.#place(), message(meter, text, button(stop, { text: 'Stop' })));
    return countSpace(prefix, signal, (done, all) => {
      meter.value = done / Math.max(1, all, done);
      text.textContent = `${number(done)} of ${counted(all, 'key')} read`;
    });
  };

  /** @param {Error & { code?: number, needsSignIn?: boolean }} failure */
  #fail(failure) {
    if (isMissing(failure) && !this.#isPaged) {
      this.#isPaged = true;
      this.#offer();
    } else if (failure.needsSignIn) {
      this.say('denied', 'Sign in to see this.');
    } else if (failure.code === codes.denied) {
      this.show('denied', this.#place(), message(`${user || 'This user'} may not read any of these keys.`));
    } else {
      const again = button(() => this.recount(), { text: 'Try again' });
      this.show('failed', this.#place(), message(h('span', {}, `Cannot tell. ${sentence(failure.message)}`), again));
    }
  }

  #offer() {
    const text = 'etcd and older members of Tenet do not add up their keys. This page can: it reads each key with its value, page by page.';
    const count = () => {
      this.#mayPage = true;
      this.#count();
    };
    this.show('missing', this.#place(), message(h('span', {}, text), button(count, { text: 'Count the keys', class: 'primary' })));
  }

  /** @param {Space} [space] */
  #place(space) {
    if (!space && !this.#prefix) return null;
    return h('div', { class: 'scope' }, crumbs(space?.total.name || this.#prefix), space && totals(space));
  }

  #paint() {
    const { space, date } = this.#counts.get(this.#prefix) ?? {};
    if (!space || !date) return;
    const { length } = space[this.#list];
    const shown = this.#showsAll ? length : Math.min(length, shownMin);
    const turn = () => {
      this.#showsAll = !this.#showsAll;
      this.#paint();
    };
    const isUnlisted = this.#list === 'prefixes' && shown === length && space.otherPrefixes > 0;
    const isEmpty = space.total.keys + space.total.history + space.total.writes === 0;
    const none = isEmpty ? `There are no keys${space.isRestricted ? ` here that ${user} may read` : ''}.` : 'No key belongs on this list.';
    const whole = isEmpty ? 'empty' : 'ready';
    this.show(space.isRestricted ? 'partial' : whole,
      this.#prefix === '' && remedies(space),
      space.isRestricted && h('p', { class: 'card-note', 'data-level': 'unknown' }, `Only the keys that ${user || 'this user'} may read are counted.`),
      this.#place(space),
      length > 0 ? spaceTable(space, this.#list, shown) : message(none),
      footnote(isUnlisted && `${number(space.otherPrefixes)} smaller ones are not listed. `,
        'Counted at ', timeElement(date), `${space.revision ? `, revision ${number(space.revision)}` : ''}. ${meaningOf(space)} `,
        length > shownMin && button(turn, { text: this.#showsAll ? 'Show fewer' : `Show ${length - shown} more`, class: 'link' })),
      quotaTable(space.quotas ?? []),
      this.#prefix === '' && space.growth && footnote(growthText(space.growth)));
  }
}
