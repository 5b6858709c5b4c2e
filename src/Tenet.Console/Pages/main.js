import { ask, h, icon } from './dom.js';
import { enter, memberFacts, topBar } from './frame.js';
import { openSignIn } from './sign-in.js';
import { keepSurveying } from './survey.js';

const sections = [
  ['overview', 'Overview', () => import('./overview.js')],
  ['keys', 'Keys', () => import('./keys.js')],
  ['live', 'Live', () => import('./live.js')],
  ['cluster', 'Cluster', () => import('./cluster.js')],
  ['leases', 'Leases', () => import('./leases.js')],
  ['users', 'Users', () => import('./users.js')],
  ['history', 'History', () => import('./history.js')],
];

const views = new Map();
let current;

const nav = h('nav', { 'aria-label': 'Sections' }, sections.map(([name, title], i) =>
  h('a', { href: `#${name}`, title: `${title} (${i})`, 'data-section': name }, icon(name), h('span', {}, title))));
const main = h('main', { id: 'main' });
document.body.prepend(topBar, h('div', { class: 'rail' }, nav, memberFacts), main);

/** Shows what the part of the address after # names: a section, and after a slash what is open in it. */
async function navigate() {
  const [, name, rest = ''] = /^#(\w+)(?:\/(.*))?$/s.exec(location.hash) ?? [];
  const section = sections.find(one => one[0] === name) ?? sections[0];
  if (!views.has(section[0])) views.set(section[0], section[2]().then(module => module.create()));
  const view = await views.get(section[0]);
  if (current !== view) {
    current?.hide?.();
    main.replaceChildren(view.element);
    current = view;
    enter(section[1]);
  }
  for (const link of nav.children) link.ariaCurrent = link.dataset.section === section[0] ? 'page' : null;
  view.show(rest);
}

const help = () => ask({
  title: 'Keyboard shortcuts',
  body: [h('dl', { class: 'shortcuts' }, [
    [`0 – ${sections.length - 1}`, 'Go to a section'], ['/', 'Go to the search'], ['↑ ↓ ← →', 'Move, open and close folders'], ['Enter', 'Open a key'], ['n', 'New key'], ['e', 'Edit the value'],
    ['h', 'Show the history, or the value'], ['Delete', 'Delete the key'], ['r', 'Read again'], ['Ctrl Enter', 'Save'], ['Esc', 'Leave a field, an editor or a key'], ['?', 'This list'],
  ].map(([keys, what]) => [h('dt', {}, h('kbd', {}, keys)), h('dd', {}, what)]))],
});

addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open], :popover-open')) return;
  if (event.target.closest('input, textarea, select')) {
    if (event.key === 'Escape') current?.leaveField?.(event);
    return;
  }
  if (event.key === '?') help();
  else if (sections[event.key] && /^\d$/.test(event.key)) location.hash = sections[event.key][0];
  else if (!current?.press?.(event)) return;
  event.preventDefault();
});
addEventListener('hashchange', navigate);
addEventListener('sign-in-needed', openSignIn);

navigate();
keepSurveying();
