// The line that says when a member's certificates expire.

import { h } from './dom.js';

const expiry = 'tenet_tls_expiry_timestamp_seconds ';

/**
 * @param {{ names: string[], samples: number[][] }} kept The samples of one member.
 * @returns {(Node | string)[]} Empty if the member has no TLS, or runs etcd.
 */
export function certificatesOf({ names, samples }) {
  /** @type {(name: string) => number} */
  const latest = name => names.includes(name) ? samples.at(-1)?.[names.indexOf(name) + 1] ?? 0 : 0;
  const now = samples.at(-1)?.[0] ?? 0;
  const tags = names.filter(name => name.startsWith(expiry) && latest(name) > 0).map(name => {
    const which = name.slice(expiry.length);
    const end = new Date(latest(name) * 1000);
    const isOverdue = latest(`tenet_tls_renewal_overdue ${which}`) > 0;
    const text = `${which} ${end.getTime() < now ? 'expired' : 'until'} ${end.toISOString().slice(0, 16).replace('T', ' ')} UTC`;
    return h('span', { class: `tag ${isOverdue ? 'bad' : 'plain'}` }, isOverdue ? `${text}: renew it` : text);
  });
  return tags.length > 0 ? ['Certificates: ', ...tags] : [];
}
