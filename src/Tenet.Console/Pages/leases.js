import { call, codes } from './api.js';
import { decode, number, show } from './bytes.js';
import { ask, attempt, button, h, isInUse, repaint, table } from './dom.js';
import { hex, readLease, readLeases, readLocks } from './lease-reading.js';
import { linkToKey } from './links.js';
import { mayWrite, mayWriteSome } from './rights.js';

const shownMax = 500;

export const create = () => new LeasesView();

const linkTo = (key, text = show(key)) => h('a', { class: 'mono', href: linkToKey(key) }, text);

const panel = text => h('p', { class: 'panel empty' }, text);

const hint = text => h('p', { class: 'hint' }, text);

/** Leases with their keys, and the locks and elections that are made of them. */
class LeasesView {
  #locks = h('div');
  #leases = h('div');
  #timer = 0;
  #stop = new AbortController();
  /** The lists that are open. */
  #opened = new Set();

  constructor() {
    this.element = h('section', { class: 'page' },
      h('header', {}, h('h1', {}, 'Locks and elections')), this.#locks, h('header', {}, h('h1', {}, 'Leases')), this.#leases);
    addEventListener('signed-in', () => this.element.isConnected && this.#look());
  }

  show() {
    this.#locks.replaceChildren(panel('Reading…'));
    this.#leases.replaceChildren(panel('Reading…'));
    this.#look(false, (read, count) => { this.#leases.firstChild.textContent = `Reading: ${number(read)} of ${number(count)} leases…`; });
  }

  hide() {
    clearTimeout(this.#timer);
    this.#stop.abort();
  }

  press(event) {
    if (event.key === 'r') this.#look();
    return event.key === 'r';
  }

  async #look(isByTimer = false, report = () => {}) {
    this.hide();
    this.#stop = new AbortController();
    const { signal } = this.#stop;
    const start = performance.now();
    try {
      if (!isByTimer || !document.hidden) await this.#read(isByTimer, signal, report);
    } catch (failure) {
      if (signal.aborted) return;
      this.#stop.abort();
      const why = failure.code === codes.denied ? 'the member lists leases only to a user who may read the keys of all of them.' : failure.message;
      for (const part of [this.#locks, this.#leases]) part.replaceChildren(panel(`This could not be read: ${why}`));
    }
    // Many leases take long to read, and must not keep the member busy.
    this.#timer = setTimeout(() => this.#look(true), Math.max(5000, 5 * (performance.now() - start)));
  }

  async #read(isByTimer, signal, report) {
    const { leases, hidden, asked, count } = await readLeases(signal, report);
    const { locks, unread } = await readLocks(leases, signal);
    signal.throwIfAborted();
    if (isByTimer && isInUse(this.element)) return;
    const gaps = [
      hidden > 0 && `${number(hidden)} more ${hidden === 1 ? 'lease has' : 'leases have'} keys that you may not read.`,
      asked < count && `Only ${number(asked)} of ${number(count)} leases were read.`,
    ].filter(Boolean);
    repaint(this.#locks, ...[
      locks.length > 0 ? this.#tableOfLocks(locks) : panel(gaps.length > 0 ? 'No lock or election was found in the leases that were read.' : 'Nobody holds a lock or leads an election.'),
      unread > 0 && hint(`${number(unread)} more locks are not shown.`),
      gaps.length > 0 && hint('Not all leases were read, so there may be other locks.')].filter(Boolean));
    repaint(this.#leases, ...[leases.length === 0 ? gaps.length === 0 && panel('There are no leases. A lease deletes its keys when nobody renews it.') : table(
      ['Lease', 'Time left', 'Keys', ''],
      leases.slice(0, shownMax).map(lease => [h('span', { class: 'mono' }, hex(lease.id)), this.#timeOf(lease), lease.keys.length === 0 ? 'none' : this.#keysOf(lease), this.#end(lease, 'Revoke', 'Whoever holds it is not asked.')])),
      leases.length > shownMax && hint(`These are the ${number(shownMax)} of ${number(leases.length)} leases that end first.`), ...gaps.map(hint)].filter(Boolean));
  }

  /** The holder's lease may be missing, because it has just ended or must not be read. */
  #tableOfLocks(locks) {
    const linkToOwner = one => linkTo(one.key, (decode(one.value) ?? '').slice(0, 80) || `lease ${hex(one.lease)}`);
    const waitersOf = ({ name, waiting, waitingCount, isCounted }) => {
      if (waitingCount === 0) return isCounted ? 'nobody' : 'not known';
      return this.#fold(name, `${isCounted ? '' : 'at least '}${number(waitingCount)}`, waiting.map(one => h('div', {}, linkToOwner(one))));
    };
    return table(['Name', 'Held by', 'Time left', 'Waiting', ''], locks.map(lock => [
      h('strong', { class: 'mono' }, show(lock.name.slice(0, -1))), lock.holder ? linkToOwner(lock.holder) : 'not known', lock.lease?.left >= 0 && this.#timeOf(lock.lease), waitersOf(lock),
      lock.lease?.left >= 0 && this.#end(lock.lease, 'Release', 'The holder loses it without being asked, and may still be at work. The next one who waits gets it.')]));
  }

  #timeOf(lease) {
    return h('span', {}, h('meter', { min: 0, max: lease.granted, value: lease.left, 'aria-label': 'Time left' }), ` ${number(lease.left)} of ${number(lease.granted)} s`);
  }

  /** A lease can be ended by those who may delete all its keys. */
  #end({ id, keys }, text, explanation) {
    return mayWriteSome() && keys.every(mayWrite) && button(attempt(async () => {
      const count = (await readLease(id))?.keys.length;
      const body = [h('p', {}, explanation), h('p', {}, count === 1 ? 'The key of this lease is deleted at once.' : `The ${number(count ?? 0)} keys of this lease are deleted at once.`)];
      if (await ask({ title: `${text} ${hex(id)}`, body, yes: text, isDangerous: true, submit: async () => { await call('lease/revoke', { ID: id }); return true; } })) this.#look();
    }), { text });
  }

  #keysOf({ id, keys }) {
    const links = keys.slice(0, 1000).map(key => h('div', {}, linkTo(key)));
    return keys.length <= 3 ? links : this.#fold(id, `${number(keys.length)} keys`, [...links, keys.length > links.length && hint(`The first ${number(links.length)} are listed.`)]);
  }

  /** A list below a title. It stays open when the page is painted again. */
  #fold(name, title, rows) {
    const toggle = event => event.target.open ? this.#opened.add(name) : this.#opened.delete(name);
    return h('details', { open: this.#opened.has(name), toggle }, h('summary', {}, title), rows);
  }
}
