// What every screen says: which cluster this is, how it is, and who is signed in.

import { user } from './api.js';
import { number } from './bytes.js';
import { clusterFacts, clusterName } from './cluster-name.js';
import { h } from './dom.js';
import { findingsOf } from './health.js';
import { openSignIn } from './sign-in.js';
import { latestSurvey } from './survey.js';

const name = h('strong', { class: 'cluster-name' });
const health = h('a', { class: 'health', href: '#overview' });
const who = h('span', { class: 'who' });
const signIn = h('button', { type: 'button', class: 'primary', hidden: true, click: openSignIn }, 'Sign in');
const isReadOnly = document.documentElement.dataset.mode === 'read';
let section = '';

/** The bar above all sections. */
export const topBar = h('header', { class: 'top-bar' },
  h('a', { class: 'brand', href: '#overview', 'aria-label': 'Tenet' }, h('img', { src: 'console/icon.svg', alt: '' }), h('span', {}, 'Tenet')),
  name, health, h('span', { class: 'grow' }), isReadOnly && h('span', { class: 'tag plain' }, 'read-only'), who, signIn);

/** Facts about the member that answers this page. */
export const memberFacts = h('div', { class: 'member' });

/**
 * Names the section in the window's title.
 * @param {string} title
 */
export function enter(title) {
  section = title;
  paint();
}

function paint() {
  const survey = latestSurvey();
  const { id, address, server, version } = clusterFacts();
  // Tabs cut a title at its end.
  document.title = `${clusterName()} · ${section} · Tenet`;
  // A dialog may have been opened before the cluster's ID was known.
  for (const shown of [name, ...document.querySelectorAll('.of-cluster b')]) {
    if (shown.textContent !== clusterName()) shown.textContent = clusterName();
  }

  name.title = id ? `Cluster ${id} at ${address}` : address;
  who.textContent = user && `signed in as ${user}`;
  signIn.hidden = !survey?.failure?.needsSignIn && !survey?.members.some(member => member.gap?.needsSignIn);

  const [worst, ...others] = survey ? findingsOf(survey) : [{ level: 'unknown', title: 'Checking…', text: '' }];
  health.dataset.level = worst.level;
  health.title = worst.text;
  const more = others.filter(({ level }) => level !== 'info').length;
  health.textContent = worst.title + (more > 0 ? ` +${more}` : '');

  const own = survey?.members.find(member => member.isOwn);
  const facts = own?.status ? [`revision ${number(own.status.header.revision)}`, `etcd API ${own.status.version}`] : [];
  // Behind tenetctl, the members may have another version than the page's server, or be etcd.
  if (version) facts.push(`${server === 'tenetctl' ? 'tenetctl' : 'Tenet'} ${version}`);
  memberFacts.replaceChildren(...[...own ? [`member ${own.title}`] : [], ...facts].map(text => h('small', {}, text)));
}

addEventListener('survey', paint);
addEventListener('signed-in', paint);
