import { fromAddress } from './bytes.js';
import { h } from './dom.js';
import { ArchiveCard } from './overview-archive.js';
import { CallersCard } from './overview-callers.js';
import { EventsCard } from './overview-events.js';
import { MembersCard } from './overview-members.js';
import { SlowCallsCard } from './overview-slow.js';
import { SpaceCard } from './overview-space.js';
import { Tiles } from './overview-tiles.js';
import { Verdict } from './overview-verdict.js';
import { askAll, latestSurvey, survey } from './survey.js';

/** @typedef {import('./survey.js').Survey} Survey */

/** Rates need two samples. The second is taken this soon, and later ones with each survey. */
const secondSampleMilliseconds = 1000;

export const create = () => new Overview();

/** The first screen. It asks the members only while it is shown. */
class Overview {
  #verdict = new Verdict();
  #tiles = new Tiles();
  #space = new SpaceCard();
  #callers = new CallersCard();
  #slow = new SlowCallsCard();
  #members = new MembersCard();
  #archive = new ArchiveCard();
  #events = new EventsCard();
  #prefix = '';
  #isShown = false;
  #isAsking = false;
  /** Whether the latest survey since the section was opened has listed the members. */
  #isConnected = false;

  constructor() {
    /** @type {HTMLElement} */
    this.element = h('section', { class: 'page overview' },
      h('h1', { class: 'unseen' }, 'Overview'), this.#verdict.element, this.#tiles.element,
      h('div', { class: 'stack' }, this.#space.element, this.#callers.element, this.#slow.element),
      h('div', { class: 'stack' }, this.#members.element, this.#archive.element, this.#events.element));
    addEventListener('survey', () => this.#update());
    addEventListener('signed-in', () => {
      this.#space.forget();
      this.#isConnected = false;
    });
  }

  /** @param {string} rest The prefix whose space is shown, as it is in the address. */
  show(rest) {
    this.#prefix = fromAddress(rest);
    this.#isShown = true;
    if (this.#isConnected) this.#space.open(this.#prefix);
    else this.#update();
  }

  hide() {
    this.#isShown = false;
    this.#isConnected = false;
    this.#space.close();
  }

  /** @param {KeyboardEvent} event */
  press(event) {
    if (event.key !== 'r') return false;
    survey();
    this.#space.recount();
    return true;
  }

  #update() {
    const latest = latestSurvey();
    if (!latest || !this.#isShown) return;
    this.#verdict.update(latest);
    this.#tiles.update(latest);
    if (latest.failure) {
      this.#showUnlisted(Boolean(latest.failure.needsSignIn));
      return;
    }

    if (!this.#isConnected) {
      this.#isConnected = true;
      this.#space.open(this.#prefix);
      setTimeout(survey, secondSampleMilliseconds);
    }

    this.#space.update(latest);
    this.#members.update(latest);
    this.#archive.update(latest);
    this.#ask(latest);
  }

  /** @param {boolean} needsSignIn */
  #showUnlisted(needsSignIn) {
    this.#isConnected = false;
    this.#space.close();
    this.#tiles.showCalls(['–', 'not known']);
    for (const card of [this.#space, this.#callers, this.#slow, this.#members, this.#archive, this.#events]) {
      if (needsSignIn) card.say('denied', 'Sign in to see this.');
      else card.say('failed', 'Cannot tell while the member does not answer.');
    }
  }

  /** @param {Survey} latest */
  async #ask(latest) {
    if (this.#isAsking) return;
    this.#isAsking = true;
    try {
      /** @type {import('./survey.js').Reply<import('./usage-rates.js').Top>[]} */
      const tops = await askAll(latest.members, 'tenet/usage/top');
      if (!this.#isConnected) return;
      this.#callers.take(tops);
      this.#slow.take(tops);
      this.#tiles.showCalls(this.#callers.total);
      await this.#events.update(latest);
    } finally {
      this.#isAsking = false;
    }
  }
}
