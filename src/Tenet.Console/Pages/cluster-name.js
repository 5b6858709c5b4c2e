// Which cluster this page belongs to. Two consoles look alike, so every screen and every dialog that destroys something says it.

/** @typedef {{ name: string, server: string, user: string, version: string }} About */

/** @type {About} */
let about = { name: '', server: '', user: '', version: '' };
let id = '';
let address = location.host + location.pathname.replace(/\/$/, '');

/**
 * The name of the cluster. Without --cluster-name, it is made of the address and the start of the cluster's ID. It is never empty.
 * @returns {string}
 */
export function clusterName() {
  if (about.name) return about.name;
  return id ? `${address} (${id.slice(0, 8)})` : address;
}

/**
 * What the server of this page says about itself, and the cluster's ID in hex. What is not known yet is empty.
 * @returns {About & { id: string, address: string }}
 */
export const clusterFacts = () => ({ ...about, id, address });

/** Asks the server of this page for the name, until it has answered once. */
export async function readAbout() {
  if (about.server) return;
  try {
    const response = await fetch('console/about', { headers: { 'Tenet-Console': '1' }, signal: AbortSignal.timeout(4000) });
    if (response.ok) about = { ...about, ...await response.json() };
    // The path of "tenetctl console" is a secret, and must not stand on every screen.
    if (about.server === 'tenetctl') address = location.host;
  } catch {
    // The address names the cluster meanwhile.
  }
}

/**
 * Takes the cluster's ID from a list of its members. The address of "tenetctl console" says nothing about the cluster, so that of a member stands in for it.
 * @param {{ header: { cluster_id?: string }, members?: { clientURLs?: string[] }[] }} list
 */
export function noteMembers({ header, members = [] }) {
  if (header.cluster_id) id = BigInt(header.cluster_id).toString(16);
  const [first] = members.flatMap(member => member.clientURLs ?? []).sort();
  if (about.server === 'tenetctl' && first) address = first.replace(/^\w+:\/\//, '');
}
