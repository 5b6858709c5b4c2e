import { button, h } from './dom.js';

/**
 * An element with a note above it.
 * @param {string} text
 * @param {HTMLElement} element
 * @returns {HTMLElement}
 */
export const noted = (text, element) => h('div', { class: 'noted' }, h('p', { class: 'value-note' }, text), element);

/**
 * A view of a Secret, with a button that shows and hides its data. While that is hidden, it is nowhere in the page.
 * @param {boolean} isShown
 * @param {(isShown: boolean) => HTMLElement} make
 * @returns {HTMLElement}
 */
export function behindSecretNote(isShown, make) {
  const text = h('span', { class: 'grow' });
  const toggle = button(() => {
    isShown = !isShown;
    paint();
  }, { text: 'Show secret' });
  const element = h('div', { class: 'noted' }, h('div', { class: 'value-note' }, text, toggle), h('div'));
  const paint = () => {
    text.textContent = isShown ? 'The data of this Secret is shown.' : 'The data of this Secret is hidden.';
    toggle.textContent = isShown ? 'Hide secret' : 'Show secret';
    element.lastChild.replaceWith(make(isShown));
  };
  paint();
  return element;
}
