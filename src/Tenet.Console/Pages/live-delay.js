import { call } from './api.js';
import { h } from './dom.js';

/** A member confirms a watch at once. */
const confirmMilliseconds = 2000;

/**
 * Finds out whether a stream is held back on its way: it stays silent while other calls are answered.
 * @param {() => boolean} isSilent Whether the stream is open and has brought nothing yet.
 * @returns {Promise<boolean>}
 */
export async function isHeldBack(isSilent) {
  const pause = () => new Promise(resolve => setTimeout(resolve, confirmMilliseconds));
  await pause();
  if (!isSilent()) return false;
  const answers = await call('cluster/member/list').then(() => true, () => false);
  // A member that has just come out of a stall answers both, in any order.
  await pause();
  return answers && isSilent();
}

/** @returns {(Node | string)[]} What to tell somebody whose stream is held back. */
export const heldBackText = () => [
  'Changes may come late or not at all: the member answers other calls, but this stream is held back. A proxy probably buffers it. In nginx, set ',
  h('code', {}, 'proxy_http_version 1.1'), ' and ', h('code', {}, 'proxy_buffering off'), '.',
];
