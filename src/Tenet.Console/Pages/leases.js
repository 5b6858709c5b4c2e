import { call, codes, range } from './api.js';
import { decode, endOfPrefix, number, show, toAddress } from './bytes.js';
import { ask, attempt, button, h, isInUse, repaint, table } from './dom.js';
import { mayWrite, mayWriteSome } from './rights.js';

// Each lease is a question of its own.
const askedMax = 500;

const hex = id => BigInt(id).toString(16);

export const create = () => new LeasesView();

/** A lease with its keys; null if the user may not read them. If it has ended, the time left is negative. */
async function read(ID) {
  try {
    const { TTL = 0, grantedTTL = 0, keys = [] } = await call('lease/timetolive', { ID, keys: true });
    return { id: ID, left: Number(TTL), granted: Number(grantedTTL), keys: keys.map(atob) };
  } catch (failure) {
    if (failure.code === codes.denied) return null;
    throw failure;
  }
}

const linkTo = (key, text = show(key)) => h('a', { class: 'mono', href: `#keys/${toAddress(key)}` }, text);

/** Leases with their keys, and the locks and elections that are made of them. */
class LeasesView {
  #locks = h('div');
  #leases = h('div');
  #timer = 0;
  /** The lists that are open. */
  #opened = new Set();

  constructor() {
    this.element = h('section', { class: 'page' },
      h('header', {}, h('h1', {}, 'Locks and elections')), this.#locks, h('header', {}, h('h1', {}, 'Leases')), this.#leases);
    addEventListener('signed-in', () => this.#look());
  }

  show() {
    clearInterval(this.#timer);
    this.#timer = setInterval(() => document.hidden || this.#look(true), 5000);
    this.#look();
  }

  hide() {
    clearInterval(this.#timer);
  }

  press(event) {
    if (event.key === 'r') this.#look();
    return event.key === 'r';
  }

  #look = attempt(async (isByTimer = false) => {
    const { leases: ids = [] } = await call('lease/leases');
    const answers = await Promise.all(ids.slice(0, askedMax).map(({ ID }) => read(ID)));
    const hidden = answers.filter(answer => answer === null).length;
    const leases = answers.filter(lease => lease?.left >= 0).sort((a, b) => a.left - b.left);
    const locks = await this.#locksOf(leases);
    if (isByTimer && isInUse(this.element)) return;
    this.#showLocks(locks);
    repaint(this.#leases, ...[leases.length === 0 ? hidden === 0 && h('p', { class: 'panel empty' }, 'There are no leases. A lease deletes its keys when nobody renews it.') : table(
      ['Lease', 'Time left', 'Keys', ''],
      leases.map(lease => [h('span', { class: 'mono' }, hex(lease.id)), this.#timeOf(lease), lease.keys.length === 0 ? 'none' : this.#keysOf(lease), this.#end(lease, 'Revoke', 'Whoever holds it is not asked.')])),
      hidden > 0 && h('p', { class: 'hint' }, `${number(hidden)} more ${hidden === 1 ? 'lease has' : 'leases have'} keys that you may not read.`),
      ids.length > askedMax && h('p', { class: 'hint' }, `The first ${number(askedMax)} of ${number(ids.length)} leases.`)].filter(Boolean));
  });

  /**
   * The locks as { name, holder, lease, waiting }. Whoever waits for a lock or runs for an election has a key that ends with the number of its lease. The
   * oldest one is the holder. Its lease may be missing, because it has just ended or must not be read.
   */
  async #locksOf(leases) {
    const byId = new Map(leases.map(lease => [lease.id, lease]));
    const names = new Set();
    for (const lease of leases) {
      for (const key of lease.keys) if (key.endsWith('/' + hex(lease.id))) names.add(key.slice(0, key.lastIndexOf('/') + 1));
    }
    const locks = await Promise.all([...names].sort().map(async name => {
      // Somebody may read one key of a lock and not the others.
      const { records } = await range(name, { end: endOfPrefix(name), limit: 100, sort_target: 'CREATE', sort_order: 'ASCEND' }).catch(() => ({ records: [] }));
      const [holder, ...waiting] = records.filter(record => record.lease && record.key.slice(name.length) === hex(record.lease));
      return { name, holder, waiting, lease: holder && (byId.get(holder.lease) ?? await read(holder.lease)) };
    }));
    return locks.filter(lock => lock.holder);
  }

  #showLocks(locks) {
    const linkToOwner = one => linkTo(one.key, (decode(one.value) ?? '').slice(0, 80) || `lease ${hex(one.lease)}`);
    repaint(this.#locks, locks.length === 0 ? h('p', { class: 'panel empty' }, 'Nobody holds a lock or leads an election.') : table(
      ['Name', 'Held by', 'Time left', 'Waiting', ''],
      locks.map(({ name, holder, lease, waiting }) => [
        h('strong', { class: 'mono' }, show(name.slice(0, -1))), linkToOwner(holder), lease?.left >= 0 && this.#timeOf(lease),
        waiting.length === 0 ? 'nobody' : this.#fold(name, number(waiting.length), waiting.map(one => h('div', {}, linkToOwner(one)))),
        lease?.left >= 0 && this.#end(lease, 'Release', 'The holder loses it without being asked, and may still be at work. The next one who waits gets it.')])));
  }

  #timeOf(lease) {
    return h('span', {}, h('meter', { min: 0, max: lease.granted, value: lease.left, 'aria-label': 'Time left' }), ` ${number(lease.left)} of ${number(lease.granted)} s`);
  }

  /** A lease can be ended by those who may delete all its keys. */
  #end({ id, keys }, text, explanation) {
    return mayWriteSome() && keys.every(mayWrite) && button(attempt(async () => {
      const count = (await read(id))?.keys.length;
      const body = [h('p', {}, explanation), h('p', {}, count === 1 ? 'The key of this lease is deleted at once.' : `The ${number(count ?? 0)} keys of this lease are deleted at once.`)];
      if (await ask({ title: `${text} ${hex(id)}`, body, yes: text, isDangerous: true, submit: async () => { await call('lease/revoke', { ID: id }); return true; } })) this.#look();
    }), { text });
  }

  #keysOf({ id, keys }) {
    const links = keys.slice(0, 1000).map(key => h('div', {}, linkTo(key)));
    return keys.length <= 3 ? links : this.#fold(id, `${number(keys.length)} keys`, links);
  }

  /** A list below a title. It stays open when the page is painted again. */
  #fold(name, title, rows) {
    const toggle = event => event.target.open ? this.#opened.add(name) : this.#opened.delete(name);
    return h('details', { open: this.#opened.has(name), toggle }, h('summary', {}, title), rows);
  }
}
