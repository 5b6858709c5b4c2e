import { codeBundle, whileShown } from './bundles.js';
import { button, h } from './dom.js';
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

/** @typedef {Omit<Editor, 'element'>} Field */

/**
 * The language that a text seems to have, by its beginning.
 * @param {string} text
 * @returns {Language}
 */
export function languageOf(text) {
  const start = text.slice(0, 2000).replace(/^\ufeff/, '');
  if (/^\s*(\{\s*["}]|\[\s*([[\]{"\d-]|true|false|null))/.test(start)) return 'json';
  const first = start.split(/[\r\n]/).find(line => !/^\s*(#|$)/.test(line)) ?? '';
  return /^(---\s*$|- |[\w"'./-]+:(\s|$))/.test(first) ? 'yaml' : 'text';
}

/**
 * An editor for a value: CodeMirror, or a text area in a build without it. It fills a flex or grid parent, and is ten lines high elsewhere.
 * @param {EditorOptions} options
 * @returns {Promise<Editor>}
 */
export async function createEditor({ text = '', language = 'text', readOnly = false, label = 'Value', onChange, onSave }) {
  const bundle = await codeBundle.load();
  const element = h('div', { class: 'code' });
  let original = text;
  let isSetting = false;
  const options = { text: withPlainEnds(text), language, readOnly, label, onChange: () => isSetting || onChange?.() };
  const field = bundle ? codeField(bundle, element, options) : textArea(element, options);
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
      isSetting = true;
      field.setText(withPlainEnds(next));
      isSetting = false;
    },
    focus: () => field.focus(),
  };
}

/**
 * An element that shows a text and grows with it, or null if the library is not loaded.
 * @param {string} text
 * @param {Language} language
 * @returns {HTMLElement | null}
 */
export function createViewer(text, language) {
  if (!codeBundle.module) return null;
  const element = h('div', { class: 'code viewer' });
  codeField(codeBundle.module, element, { text, language, readOnly: true, label: 'Value' });
  return element;
}

/**
 * @param {typeof import('../Bundles/code.js')} bundle
 * @param {HTMLElement} parent
 * @param {import('../Bundles/code.js').Options} options
 * @returns {Field}
 */
function codeField({ Code }, parent, options) {
  const warning = h('p', { class: 'code-warning', 'aria-live': 'polite' });
  const code = new Code({ ...options, onCheck: text => { warning.textContent = text; } });
  // The browser's own search finds only the lines that are on the screen.
  const search = button(() => code.search(), { icon: 'search', title: 'Find in the text (Ctrl F)', class: 'quiet code-search' });
  parent.append(search, whileShown(element => code.showIn(element)), warning);
  return code;
}

/**
 * @param {HTMLElement} parent
 * @param {EditorOptions} options
 * @returns {Field}
 */
function textArea(parent, { text, readOnly, label, onChange }) {
  const area = h('textarea', { spellcheck: 'false', autocapitalize: 'off', 'aria-label': label, readonly: readOnly, value: text, input: () => onChange?.() });
  area.setSelectionRange(0, 0);
  parent.append(area);
  return { text: () => area.value, setText: next => { area.value = next; }, focus: () => area.focus() };
}
