import { dateOf, listed, span } from './amounts.js';
import { number, show } from './bytes.js';
import { button, choice, h } from './dom.js';
import { callerName, methodName } from './overview-callers.js';
import { Card, footnote, message, partialNote } from './overview-card.js';
import { timeElement } from './times.js';

/** @typedef {import('./usage-rates.js').RecentCall} RecentCall */
/** @typedef {import('./survey.js').Reply<import('./usage-rates.js').Top>} Reply */
/** @typedef {{ call: RecentCall, count: number, members: Set<string> }} Group */

const shownMin = 5;
const shownMax = 100;

/** The members' own limit for a slow call. */
const slowNanos = 300e6;

/**
 * One flood would fill the list with the same line, so calls that differ only in their key and their time count as one.
 * @param {Reply[]} replies
 * @param {(call: RecentCall) => boolean} isWanted
 * @returns {Group[]} The newest first, each with its newest call.
 */
function grouped(replies, isWanted) {
  const calls = replies.flatMap(({ member, answer }) => (answer?.recent ?? []).filter(isWanted).map(call => ({ call, member: member.title })));
  /** @type {Map<string, Group>} */
  const groups = new Map();
  for (const { call, member } of calls.sort((a, b) => Number(b.call.ended_unix_nanos) - Number(a.call.ended_unix_nanos))) {
    const name = JSON.stringify([call.caller, call.method, call.code, call.message]);
    const group = groups.get(name) ?? { call, count: 0, members: new Set() };
    group.count++;
    group.members.add(member);
    groups.set(name, group);
  }

  return [...groups.values()].slice(0, shownMax);
}

/** @type {(group: Group) => HTMLElement} */
const lineOf = ({ call, count, members }) => h('li', {},
  h('span', { class: 'mono' }, show(methodName(call.method ?? '')), ' ', h('span', { class: 'hint' }, show(atob(call.key ?? '')))),
  h('strong', {}, span(Number(call.duration_nanos ?? 0) / 1e9)),
  Boolean(call.code) && h('span', { class: 'problem' }, call.message?.replace(/^etcdserver: /, '') || `Failed with code ${call.code}`),
  h('small', { title: call.address }, timeElement(dateOf(call.ended_unix_nanos)), ' · ', ...callerName(atob(call.caller ?? '')),
    ` at ${listed([...members].sort())}`, count > 1 && ` · and ${number(count - 1)} like it before`));

/** The latest calls that were slow or have failed, at all members. */
export class SlowCallsCard extends Card {
  #kind = 'all';
  #showsAll = false;
  /** @type {Reply[]} */
  #replies = [];

  constructor() {
    const tools = h('div');
    super('Slow and failed calls', tools);
    tools.append(choice('Which calls', [['all', 'Both'], ['slow', 'Slow'], ['failed', 'Failed']], this.#kind, (/** @type {string} */ value) => {
      this.#kind = value;
      this.#paint();
    }));
  }

  /** @param {Reply[]} replies */
  take(replies) {
    this.#replies = replies;
    if (!this.isInUse) this.#paint();
  }

  /** @type {(call: RecentCall) => boolean} */
  #isWanted = call => {
    if (this.#kind === 'slow') return Number(call.duration_nanos ?? 0) >= slowNanos;
    return this.#kind === 'all' || Boolean(call.code);
  };

  #paint() {
    if (this.explain(this.#replies, 'which calls were slow')) return;
    const all = grouped(this.#replies, this.#isWanted);
    const note = partialNote(this.#replies);
    const turn = () => {
      this.#showsAll = !this.#showsAll;
      this.#paint();
    };
    const whole = all.length > 0 ? 'ready' : 'empty';
    this.show(note ? 'partial' : whole, note,
      all.length > 0 ? h('ol', { class: 'calls' }, (this.#showsAll ? all : all.slice(0, shownMin)).map(lineOf)) : message('The members remember no such call.'),
      footnote('Members keep the latest calls that failed or took more than 300 ms. ',
        all.length > shownMin && button(turn, { text: this.#showsAll ? 'Show fewer' : `Show ${all.length - shownMin} more`, class: 'link' })));
  }
}
