import { show } from './bytes.js';
import { h } from './dom.js';

/**
 * An input for a key or a prefix. `typed` gives the bytes of its value.
 * @param {string} bytes
 * @param {object} [attributes]
 * @returns {HTMLInputElement}
 */
export const bytesInput = (bytes, attributes = {}) =>
  h('input', { class: 'mono', value: show(bytes), spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off', ...attributes });

/**
 * @param {string} text
 * @param {boolean} checked
 * @returns {{ element: HTMLElement, input: HTMLInputElement }}
 */
export function checkbox(text, checked) {
  const input = h('input', { type: 'checkbox', checked });
  return { element: h('label', { class: 'check' }, input, ' ', text), input };
}

/**
 * @param {import('./key-scope.js').Search} search
 * @returns {{ element: HTMLElement, input: HTMLInputElement }} The choice to keep to the search of the list.
 */
export const searchChoice = ({ text, inValues }) => checkbox(`Only keys ${inValues ? 'whose name or value contains' : 'that contain'} "${text}"`, true);
