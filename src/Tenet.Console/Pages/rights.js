import { call, permissionsOf } from './api.js';
import { endOfPrefix, show } from './bytes.js';
import { button } from './dom.js';

const isReadOnly = document.documentElement.dataset.mode !== 'write';

/** What the signed-in user may do; null if that is everything, as it is while authentication is off. */
let permissions = null;

/** Reads what a user may do. The members check each call themselves; this only keeps the page from offering what they would refuse. */
export async function readRights(name) {
  const { roles = [] } = await call('auth/user/get', { name });
  permissions = roles.includes('root') ? null : (await Promise.all(roles.map(role => call('auth/role/get', { role })))).flatMap(permissionsOf);
}

/** Whether a permission is for all keys from one to before another, or for one key if there is no end. "\0" is the end of all keys. */
export function covers(permission, from, end = '') {
  if (permission.end === '') return end === '' && from === permission.from;
  if (from < permission.from) return false;
  return permission.end === '\0' || (end === '' ? from < permission.end : end !== '\0' && end <= permission.end);
}

const may = (type, from, end) => permissions === null || permissions.some(one => one.type.includes(type) && covers(one, from, end));

/** The permissions to read; null if the user may read everything. */
export const readPermissions = () => permissions?.filter(one => one.type.includes('READ')) ?? null;

/** Whether the user is root, or nobody has to sign in. */
export const isRoot = () => permissions === null;

/** Whether the user may change members, users and the database. */
export const mayManage = () => !isReadOnly && isRoot();

/** Whether the user may change a key. The page compares it first, so it must be readable too. */
export const mayWrite = key => !isReadOnly && may('WRITE', key) && may('READ', key);

/** Whether the user may change any keys at all. */
export const mayWriteSome = () => !isReadOnly && (permissions === null || permissions.some(one => one.type.includes('WRITE')));

/** Shows an element only while a condition holds. Who signs in may change that. */
export function only(condition, element) {
  const update = () => { element.hidden = !condition(); };
  addEventListener('signed-in', update);
  update();
  return element;
}

/** Says which keys a user may read, after all keys were refused. `take` gets the prefix that was chosen. */
export function readableParts(user, take) {
  const parts = (permissions ?? []).filter(one => one.type.includes('READ'));
  return parts.length === 0 ? [`${user} may not read any keys.`] : [`${user} may only read `, ...parts.flatMap(({ from, end }, i) => [
    i > 0 ? ', ' : '', button(() => take(from), { text: show(from) + (end === endOfPrefix(from) ? '…' : ''), class: 'link' })])];
}
