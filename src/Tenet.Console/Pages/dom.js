// Elements are made by calls. Text is always added as text, so no key or value can become markup.

import { clusterName } from './cluster-name.js';

const icons = {
  overview: 'M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z',
  keys: 'M3 6h6M3 12h6M3 18h6M13 6h8M13 12h8M13 18h8',
  live: 'M2 12h4l3-8 5 16 3-8h5',
  cluster: 'M12 3v6M12 9l-6 7M12 9l6 7M9 3h6v4H9zM3 16h6v5H3zM15 16h6v5h-6z',
  leases: 'M12 7v5l3 2M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18z',
  users: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM4 21c0-4 3.6-6 8-6s8 2 8 6',
  history: 'M4 11a8 8 0 1 1 2 6M4 5v6h5M13 8v4l3 2',
  folder: 'M3 6h6l2 2h10v11H3z',
  chevron: 'M9 6l6 6-6 6',
  copy: 'M8 8h12v12H8zM16 8V4H4v12h4',
  edit: 'M4 20h4L19 9l-4-4L4 16zM13 7l4 4',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5',
  plus: 'M12 5v14M5 12h14',
  refresh: 'M20 11a8 8 0 1 0-2 6M20 4v7h-7',
  more: 'M5 11.5v1M12 11.5v1M19 11.5v1',
  search: 'M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14zM16 16l5 5',
  close: 'M6 6l12 12M18 6L6 18',
  back: 'M15 6l-6 6 6 6',
  clock: 'M12 7v5l3 2M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18z',
  warn: 'M12 4L2.5 20h19zM12 10v5M12 17.5h.01',
  pause: 'M8 5v14M16 5v14',
  play: 'M7 5l12 7-12 7z',
  save: 'M12 4v11M7 11l5 5 5-5M4 20h16',
  select: 'M4 4h16v16H4zM8 12l3 3 5-6',
  restore: 'M4 11a8 8 0 1 1 2 6M4 4v7h7',
};

const svg = 'http://www.w3.org/2000/svg';

/** An element of a drawing. */
export function draw(tag, attributes = {}, ...children) {
  const element = document.createElementNS(svg, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

export const icon = name => draw('svg', { viewBox: '0 0 24 24', class: 'icon', 'aria-hidden': 'true' }, draw('path', { d: icons[name] }));

/** An element. Attributes that are functions listen to the event of their name; false, null and undefined leave an attribute or child out. */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false || value === null || value === undefined) continue;
    if (typeof value === 'function') element.addEventListener(name, value);
    else if (name === 'value') element.value = value;
    else element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...children.flat().filter(child => child !== false && child !== null && child !== undefined));
  return element;
}

/** A button with an icon, a text or both. The title is its name for those who see neither. */
export const button = (click, { icon: name, text, title, ...rest }) =>
  h('button', { type: 'button', click, title: title ?? false, 'aria-label': text ? false : title, ...rest }, name && icon(name), text && h('span', {}, text));

/** Choices of which one is taken. */
export function choice(label, options, taken, take) {
  const group = h('div', { class: 'choice', role: 'radiogroup', 'aria-label': label });
  const paint = () => group.replaceChildren(...options.map(([value, text]) =>
    h('button', { type: 'button', role: 'radio', 'aria-checked': String(value === taken), click: () => { taken = value; paint(); take(value); } }, text)));
  paint();
  return group;
}

const toasts = h('div', { class: 'toasts', role: 'status' });
document.body.append(toasts);

/** Tells something, with an action if there is one. It stays for some seconds, and then until somebody goes on: whoever looks away does not miss it. */
export function tell(text, action = undefined, { isProblem = false } = {}) {
  // A repeated notice stands once, so that notices do not pile up. An earlier "Undo" stays, because it undoes another change.
  const isReplaced = old => old.firstChild.textContent === text && (isProblem || !old.querySelector('.link'));
  for (const old of [...toasts.children].filter(isReplaced)) old.remove();
  const toast = h('div', { class: isProblem ? 'toast problem' : 'toast' }, h('span', {}, text));
  const run = async () => {
    toast.remove();
    try {
      await action.run();
    } catch (failure) {
      // What a member did not carry out can be tried again.
      tell(failure.message, failure.code !== undefined && action, { isProblem: true });
    }
  };
  if (action) toast.append(button(run, { text: action.text, class: 'link' }));
  toast.append(button(() => toast.remove(), { icon: 'close', title: 'Close', class: 'quiet' }));
  toasts.append(toast);
  setTimeout(() => ['click', 'keyup'].forEach(type => addEventListener(type, () => toast.remove(), { once: true })), action || isProblem ? 15000 : 4000);
}

export const tellProblem = failure => {
  if (failure?.name !== 'AbortError' && !failure?.needsSignIn) tell(failure.message, undefined, { isProblem: true });
};

/** Runs something that a person asked for, and tells why it failed. */
export const attempt = action => async (...args) => {
  try {
    return await action(...args);
  } catch (failure) {
    tellProblem(failure);
    return undefined;
  }
};

/** Says which cluster a dialog acts on. */
export const clusterLine = () => h('p', { class: 'of-cluster' }, icon('cluster'), h('span', {}, 'Cluster ', h('b', {}, clusterName())));

/**
 * Asks in a dialog, which names the cluster if it does anything. `submit` may throw: the dialog then shows why and stays. Resolves to what `submit` returned, or to undefined if it was closed.
 */
export function ask({ title, body = [], yes, submit, isDangerous = false, isWide = false }) {
  return new Promise(resolve => {
    const problem = h('p', { class: 'problem', role: 'alert' });
    const accept = h('button', { type: 'submit', class: isDangerous ? 'danger' : 'primary' }, yes);
    const form = h('form', { method: 'dialog' }, h('h2', {}, title), yes && clusterLine(), ...body, problem,
      h('footer', {}, yes && button(() => dialog.close(), { text: 'Cancel' }), yes ? accept : button(() => dialog.close(), { text: 'Close' })));
    const dialog = h('dialog', { class: isWide ? 'wide' : false, close: () => { dialog.remove(); resolve(undefined); } }, form);
    form.addEventListener('submit', async event => {
      event.preventDefault();
      if (accept.disabled) return;
      accept.disabled = true;
      problem.textContent = '';
      try {
        resolve(await submit?.());
        dialog.close();
      } catch (failure) {
        problem.textContent = failure.message;
      } finally {
        accept.disabled = false;
      }
    });
    form.addEventListener('keydown', event => {
      if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) form.requestSubmit();
    });
    document.body.append(dialog);
    dialog.showModal();
  });
}

/** A table. On a phone, each row is a card in which the heads stand beside the cells. */
export const table = (heads, rows) => h('div', { class: 'panel' }, h('table', { role: 'table' },
  h('thead', {}, h('tr', {}, heads.map(head => h('th', {}, head)))),
  h('tbody', {}, rows.map(cells => h('tr', { role: 'row' }, cells.map((cell, i) => h('td', { role: 'cell', 'data-head': heads[i] }, cell)))))));

export const field = (label, input, hint = undefined) => h('label', { class: 'field' }, h('span', {}, label), input, hint && h('small', {}, hint));

/** Saves a text as a file of the browser. */
export function download(name, ...parts) {
  const link = h('a', { download: name, href: URL.createObjectURL(new Blob(parts)) });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}

function copyByCommand(text) {
  const fill = event => {
    event.clipboardData.setData('text/plain', text);
    event.preventDefault();
  };
  addEventListener('copy', fill);
  const isCopied = document.execCommand('copy');
  removeEventListener('copy', fill);
  if (!isCopied) throw new Error('The browser does not let this page copy. Select the text and copy it yourself.');
}

export const copy = attempt(async text => {
  // Over plain HTTP, browsers have only the old command.
  if (navigator.clipboard) await navigator.clipboard.writeText(text);
  else copyByCommand(text);
  tell('Copied');
});

/** Whether somebody is about to use a part of an element, which must not be replaced then. */
export const isInUse = element => element.querySelector(':popover-open, button:active, a:active, summary:active') !== null;

/** Replaces what an element shows. The button or link that has the focus keeps it. */
export function repaint(element, ...children) {
  const nameOf = one => `${one.closest('tr')?.firstChild.textContent} ${one.getAttribute('aria-label') ?? one.textContent}`;
  const name = element.contains(document.activeElement) && nameOf(document.activeElement);
  element.replaceChildren(...children);
  if (name) [...element.querySelectorAll('button, a, summary')].find(one => nameOf(one) === name)?.focus();
}

/** A menu below or above a button. `itemsOf` is asked for its items when it opens. */
export function menu(title, itemsOf) {
  const list = h('div', { class: 'menu', popover: true, role: 'menu' });
  const opener = button(() => {
    list.replaceChildren(...itemsOf().filter(Boolean).map(({ text, run, isDangerous }) =>
      h('button', { type: 'button', role: 'menuitem', class: isDangerous && 'danger-text', click: () => { list.hidePopover(); run(); } }, text)));
    const { top, right, bottom } = opener.getBoundingClientRect();
    list.togglePopover();
    const fitsBelow = bottom + 4 + list.offsetHeight <= innerHeight;
    list.style.top = `${fitsBelow ? bottom + 4 : Math.max(8, top - 4 - list.offsetHeight)}px`;
    list.style.left = `${Math.max(8, right - list.offsetWidth)}px`;
    list.querySelector('button')?.focus();
  }, { icon: 'more', title, class: 'quiet', 'aria-haspopup': 'menu' });
  list.addEventListener('keydown', event => {
    const next = { ArrowDown: 'nextElementSibling', ArrowUp: 'previousElementSibling' }[event.key];
    if (!next) return;
    event.preventDefault();
    document.activeElement[next]?.focus();
  });
  return h('span', { class: 'menu-of' }, opener, list);
}
