import { counted, rounded } from './amounts.js';
import { number, show, size } from './bytes.js';
import { choice, h } from './dom.js';
import { bar, Card, figures, footnote, message, partialNote } from './overview-card.js';
import { summedRates } from './usage-rates.js';

/** @typedef {import('./usage-rates.js').Top} Top */
/** @typedef {import('./usage-rates.js').Grouping} Grouping */
/** @typedef {import('./survey.js').Reply<Top>} Reply */

const shownMax = 6;

/** Rates cover at least the first and at most the second of these, in milliseconds. */
const [spanMin, spanMax] = [500, 20_000];

const heads = { callers: 'Caller', prefixes: 'Prefix', methods: 'Method' };

/** @type {(path: string) => string} */
export const methodName = path => path.replace(/^\/\w+\./, '');

/**
 * @param {string} name Such as "user:alice", in bytes.
 * @returns {(Node | string)[]}
 */
export function callerName(name) {
  const [, kind, rest = name] = /^(user|cert|address):(.*)$/s.exec(name) ?? [];
  return [kind ? h('span', { class: 'hint' }, `${kind} `) : '', show(rest)];
}

/** Who keeps the members busy. */
export class CallersCard extends Card {
  /** @type {Grouping} */
  #grouping = 'callers';
  /** @type {Reply[]} */
  #replies = [];
  /**
   * The recent samples of each member's present process, the oldest first.
   * @type {Map<string, { time: number, top: Top }[]>}
   */
  #samples = new Map();

  constructor() {
    const tools = h('div');
    super('Heaviest callers', tools);
    const groupings = [['callers', 'Callers'], ['prefixes', 'Prefixes'], ['methods', 'Methods']];
    tools.append(choice('Calls by', groupings, this.#grouping, (/** @type {Grouping} */ value) => {
      this.#grouping = value;
      this.#paint();
    }));
  }

  /** @param {Reply[]} replies */
  take(replies) {
    const time = performance.now();
    this.#replies = replies;
    this.#samples = new Map(replies.flatMap(({ member, answer: top }) => {
      if (!top) return [];
      const earlier = this.#samples.get(member.ID) ?? [];
      const hasRestarted = earlier.some(one => Number(one.top.uptime_nanos) > Number(top.uptime_nanos));
      return [[member.ID, [...hasRestarted ? [] : earlier.filter(one => one.time > time - spanMax), { time, top }]]];
    }));
    if (!this.isInUse) this.#paint();
  }

  /** @returns {import('./overview-tiles.js').Figure} The calls of all members. */
  get total() {
    const pairs = this.#pairs;
    if (this.#samples.size === 0) return ['–', this.#replies.some(({ gap }) => gap?.kind === 'denied') ? 'only root may see this' : 'not known'];
    if (pairs.length === 0) return ['–', 'measuring…'];
    const rows = summedRates(pairs, 'methods');
    const failed = rows.reduce((sum, row) => sum + row.failed, 0);
    const where = pairs.length < this.#replies.length ? `, at ${pairs.length} of ${this.#replies.length} members` : '';
    return [rounded(rows.reduce((sum, row) => sum + row.calls, 0)), `${failed > 0 ? `${rounded(failed)} failing` : 'no failures'}${where}`];
  }

  get #pairs() {
    return [...this.#samples.values()].flatMap(samples => {
      const [first, last] = [samples[0], samples.at(-1)];
      return first && last && last.time - first.time >= spanMin ? [{ earlier: first.top, latest: last.top, seconds: (last.time - first.time) / 1000 }] : [];
    });
  }

  /** @type {(name: string) => (Node | string)[]} */
  #nameOf = name => {
    if (this.#grouping === 'callers') return callerName(name);
    return [show(this.#grouping === 'methods' ? methodName(name) : name) || '(no key)'];
  };

  #paint() {
    if (this.explain(this.#replies, 'who calls')) return;
    const pairs = this.#pairs;
    if (pairs.length === 0) {
      this.say('loading', 'Measuring…');
      return;
    }

    const all = summedRates(pairs, this.#grouping).filter(row => row.calls + row.sent + row.received + row.watchers > 0);
    // Refused calls of the JSON gateway are charged no CPU time. The rows are then in the order of their calls.
    const measure = all[0]?.cpu ? 'cpu' : 'calls';
    const most = all[0]?.[measure] ?? 0;
    const table = figures([[heads[this.#grouping]], ['CPU'], ['Calls/s'], ['Failed/s', 'minor'], ['In/s', 'minor'], ['Out/s'], ['Watchers', 'minor']],
      all.slice(0, shownMax).map(row => [
        h('div', { class: 'ranked' }, h('span', { class: 'mono' }, ...this.#nameOf(row.name)), bar(most, row[measure])),
        `${rounded(100 * row.cpu)}%`, rounded(row.calls), h('span', { class: row.failed > 0 && 'problem' }, rounded(row.failed)),
        size(Math.round(row.received)), size(Math.round(row.sent)), number(row.watchers)]));
    const note = partialNote(this.#replies);
    const isWhole = !note && pairs.length === this.#replies.length;
    const seconds = Math.max(1, Math.round(Math.max(...pairs.map(pair => pair.seconds))));
    const whole = all.length > 0 ? 'ready' : 'empty';
    this.show(isWhole ? whole : 'partial', note, all.length > 0 ? table : message('No such calls.'),
      footnote(`The last ${seconds} s at ${counted(pairs.length, 'member')}. This page's own calls count too. CPU is a part of one core.`,
        all.length > shownMax && ` ${number(all.length - shownMax)} more are in `, all.length > shownMax && h('code', {}, 'tenetctl top --cluster')));
  }
}
