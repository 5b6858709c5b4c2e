// A proxy or a forwarded port can lead to another cluster while the page stays open. What the page shows belongs to the first one.

// A change that follows an answered call so soon needs no check of its own.
const trustedMilliseconds = 1000;

let first = '';
let other = '';
let confirmedAt = -Infinity;

/**
 * Notes which cluster an answer came from.
 * @param {{ cluster_id?: string } | undefined} header The header of the answer.
 * @param {number} askedAt When the call went out, by `performance.now()`. A slow answer or an open stream says nothing about where calls go after that.
 * @returns {void}
 */
export function hearCluster(header, askedAt) {
  if (!header?.cluster_id || header.cluster_id === '0') return;
  const id = BigInt(header.cluster_id).toString(16);
  first ||= id;
  if (id === first) confirmedAt = Math.max(confirmedAt, askedAt);
  else other = id;
}

/**
 * Once another cluster has answered, this holds until the page is loaded again.
 * @returns {string} Why the page must not go on. Empty if all answers came from one cluster.
 */
export const whyStopped = () => other && `This address leads to the cluster ${other}, but the page was opened for ${first}. Reload the page to go on.`;

/** @returns {boolean} Whether a change should first ask which cluster answers. */
export const isClusterInDoubt = () => first !== '' && performance.now() - confirmedAt > trustedMilliseconds;

/** @returns {string} The ID of the cluster that the page shows, in decimal. */
export const clusterOfPage = () => BigInt(`0x0${first}`).toString();
