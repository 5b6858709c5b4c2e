import { h } from './dom.js';
import { withEndsOf, withPlainEnds } from './line-ends.js';

/** @typedef {'json' | 'yaml' | 'text'} Language */

/**
 * @typedef {object} EditorOptions
 * @property {string} [text]
 * @property {Language} [language]
 * @property {boolean} [readOnly]
 * @property {string} [label] The name for screen readers.
 * @property {() => void} [onChange] Called after each edit, and not for `setText`.
 * @property {() => void} [onSave] Called for Ctrl+Enter. Without it, that key reaches the form around the editor.
 */

/**
 * @typedef {object} Editor
 * @property {HTMLElement} element
 * @property {() => string} text Exactly the given text if nothing was edited. Lines keep their ends.
 * @property {(text: string) => void} setText Replaces the text. Its line ends are the ones that `text` keeps from then on.
 * @property {() => void} focus
 */

/**
 * An editor for a value. It fills a flex or grid parent, and is ten lines high elsewhere.
 * @param {EditorOptions} options
 * @returns {Promise<Editor>}
 */
export async function createEditor({ text = '', readOnly = false, label = 'Value', onChange, onSave }) {
  const element = h('div', { class: 'code' });
  const field = textArea(element, { text: withPlainEnds(text), readOnly, label, onChange });
  let original = text;
  element.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => {
    const isSave = event.key === 'Enter' && (event.ctrlKey || event.metaKey);
    if (!isSave || !onSave) return;
    event.preventDefault();
    event.stopPropagation();
    onSave();
  }, { capture: true });
  return {
    element,
    text: () => withEndsOf(field.text(), original),
    setText: next => {
      original = next;
      field.setText(withPlainEnds(next));
    },
    focus: field.focus,
  };
}

/**
 * @param {HTMLElement} parent
 * @param {EditorOptions} options
 * @returns {Omit<Editor, 'element'>}
 */
function textArea(parent, { text, readOnly, label, onChange }) {
  const area = h('textarea', { spellcheck: 'false', autocapitalize: 'off', 'aria-label': label, readonly: readOnly, value: text, input: () => onChange?.() });
  area.setSelectionRange(0, 0);
  parent.append(area);
  return { text: () => area.value, setText: next => { area.value = next; }, focus: () => area.focus() };
}
