// Calls of the JSON gateway. The token of a signed-in user is only kept here, so it ends with the tab.

import { archivedRange } from './archived-keys.js';
import { hearCluster, isClusterInDoubt, whyStopped } from './same-cluster.js';

let token = '';

/** Who has signed in; empty if nobody has. */
export let user = '';

export async function signIn(name, password) {
  token = (await call('auth/authenticate', { name, password })).token;
  user = name;
}

/** Takes the user that "tenetctl console" acts as. Its calls need no token. */
export function actAs(name) {
  user = name;
}

/** Whether somebody has signed in on this page, and can sign out. */
export const isSignedIn = () => token !== '';

/** Permissions of a role: { type, from, end } in bytes. The end is empty for one key, and "\0" for the end of all keys. */
export const permissionsOf = role => (role.perm ?? []).map(({ permType = 'READ', key = '', range_end = '' }) => ({ type: permType, from: atob(key), end: atob(range_end) }));

/** An answer that says no. Its code is that of gRPC. */
export class Refusal extends Error {
  constructor(message, code) {
    super(message);
    this.code = code;
  }
}

export const codes = { invalid: 3, notFound: 5, denied: 7, exhausted: 8, precondition: 9, outOfRange: 11, unimplemented: 12, unavailable: 14, unauthenticated: 16 };

/** Whether a failure says that the server lacks the call, as etcd and older members lack Tenet's own. */
export const isMissing = failure => failure?.code === codes.unimplemented;

/** The page is at the root of its server, wherever a proxy has put that. All addresses are below it. */
const addressOf = path => location.origin + location.pathname.replace(/\/?$/, '/') + path;

/** The samples for charts; null where nobody keeps them. */
export async function samples() {
  const response = await fetch(addressOf('console/samples'), { headers: { 'Tenet-Console': '1' } });
  return response.ok ? response.json() : null;
}

const changes = /(kv\/(put|txn|deleterange|compaction)|undo\/write|grant|revoke|add|delete|remove|update|promote|changepw|enable|disable|defragment|transfer-leadership)$/;

function checkCluster(answer = undefined, askedAt = -Infinity) {
  hearCluster(answer?.header, askedAt);
  if (whyStopped()) throw new Refusal(whyStopped(), codes.precondition);
  return answer;
}

/** Returns the response, and when the call went out. */
async function post(method, request, signal) {
  // The answer to a change would tell too late that it went to another cluster.
  if (changes.test(method) && isClusterInDoubt()) await call('cluster/member/list', {}, signal).catch(() => {});
  const askedAt = performance.now();
  return { askedAt, response: await send(method.startsWith('console/') ? method : 'v3/' + method, JSON.stringify(request), signal) };
}

const needsSignIn = ({ code, message }) => code === codes.unauthenticated || /invalid auth token|user name is empty|revision of auth store is old/.test(message);

/** Posts a text or a file to a path below the page, and returns the response. Throws a Refusal unless it succeeds. */
export async function send(path, body, signal = undefined) {
  checkCluster();
  const headers = { 'Content-Type': typeof body === 'string' ? 'application/json' : 'application/octet-stream', 'Tenet-Console': '1' };
  if (token) headers.Authorization = token;
  let response;
  try {
    response = await fetch(addressOf(path), { method: 'POST', headers, body, signal });
  } catch (failure) {
    if (signal?.aborted) throw failure;
    throw new Refusal('The member does not answer.', codes.unavailable);
  }
  if (response.ok) return response;
  const text = await response.text();
  let refusal;
  try {
    const answer = JSON.parse(text);
    refusal = new Refusal((answer.message || answer.error?.message || answer.error || text).replace(/^etcdserver: /, ''), answer.code ?? answer.error?.code ?? answer.error?.grpc_code);
    refusal.option = answer.option;
  } catch {
    // A proxy answers with a page of markup.
    const said = text.trim().startsWith('<') ? '' : text.trim();
    refusal = new Refusal(said || `The server answered with status ${response.status}.`, [502, 503, 504].includes(response.status) ? codes.unavailable : 0);
  }
  // A lease that does not exist is a 404 too, but its answer says so.
  if (response.status === 404 && (!refusal.code || refusal.message === 'Not Found')) refusal.code = codes.unimplemented;
  refusal.needsSignIn = needsSignIn(refusal);
  // Somebody has signed in since the call went out. It was not carried out, and its refusal must not ask for the password again.
  if (refusal.needsSignIn && token !== (headers.Authorization ?? '')) return send(path, body, signal);
  // Another member forgets tokens when it restarts. That must not interrupt the work at this one.
  if (refusal.needsSignIn && !path.startsWith('console/at/')) dispatchEvent(new CustomEvent('sign-in-needed'));
  throw refusal;
}

export async function call(method, request = {}, signal = undefined) {
  const { askedAt, response } = await post(method, request, signal);
  return checkCluster(await response.json(), askedAt);
}

/** Calls another member, by way of this one. */
export const callAt = (id, method, request = {}, signal = undefined) => call(`console/at/${id}/v3/${method}`, request, signal);

/** The answers of a stream, one after another, until it ends or is aborted. */
export async function* stream(method, request, signal) {
  const sentToken = token;
  const { askedAt, response } = await post(method, request, signal);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      const lines = (rest + value).split('\n');
      rest = lines.pop();
      for (const line of lines) {
        if (!line) continue;
        const answer = JSON.parse(line);
        if (answer.error && method.startsWith('console/') && needsSignIn(answer.error) && token === sentToken) dispatchEvent(new CustomEvent('sign-in-needed'));
        if (answer.error) throw new Refusal(answer.error.message, answer.error.code ?? answer.error.grpc_code);
        yield checkCluster(answer.result, askedAt);
      }
    }
  } finally {
    // Whoever stops reading gives the connection back. A browser has six.
    reader.cancel().catch(() => {});
  }
}

/** A stored key as the console uses it. */
export const record = kv => ({
  key: atob(kv.key),
  value: atob(kv.value ?? ''),
  created: Number(kv.create_revision ?? 0),
  revision: Number(kv.mod_revision ?? 0),
  version: Number(kv.version ?? 0),
  lease: kv.lease && kv.lease !== '0' ? kv.lease : '',
});

/** Reads keys. Keys and ends of ranges are bytes. */
export async function range(key, { end, signal, ...options } = {}) {
  const archived = archivedRange(key, { end, ...options });
  if (archived) return archived;
  const answer = await call('kv/range', { key: btoa(key || '\0'), ...(end && { range_end: btoa(end) }), ...options }, signal);
  return { records: (answer.kvs ?? []).map(record), count: Number(answer.count ?? 0), more: answer.more === true, revision: Number(answer.header.revision) };
}

/** The key as it is, or as it was at a revision; null if it did not exist. */
export const read = async (key, revision = 0, signal = undefined) => (await range(key, { revision, signal })).records[0] ?? null;

/** Carries out operations if all comparisons hold. Returns the revision after it, or 0 if they did not hold. */
export async function transact(compare, success) {
  const { succeeded, header } = await call('kv/txn', { compare, success });
  return succeeded ? Number(header.revision) : 0;
}

export const isUnchanged = (key, revision) => ({ key: btoa(key), target: 'MOD', result: 'EQUAL', mod_revision: String(revision) });

export const put = (key, value, options = {}) => ({ request_put: { key: btoa(key), value: btoa(value), ...options } });

export const remove = key => ({ request_delete_range: { key: btoa(key) } });
