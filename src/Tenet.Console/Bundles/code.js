// The editor and the viewer on CodeMirror. Their look is in editor.css.
import { defaultKeymap, history, historyKeymap, selectAll } from '@codemirror/commands';
import { json } from '@codemirror/lang-json';
import { yaml } from '@codemirror/lang-yaml';
import { bracketMatching, foldGutter, foldKeymap, HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { linter } from '@codemirror/lint';
import { openSearchPanel, search, searchKeymap } from '@codemirror/search';
import { EditorState } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { StyleModule } from 'style-mod';
import { faultIn } from './parts/syntax.js';

// The security policy forbids the <style> element that CodeMirror makes for a document. For a root without a head, it makes a constructed style sheet.
const headless = {
  ownerDocument: document,
  get adoptedStyleSheets() { return document.adoptedStyleSheets; },
  set adoptedStyleSheets(sheets) { document.adoptedStyleSheets = sheets; },
};
const mount = StyleModule.mount;
StyleModule.mount = (_, modules) => mount(/** @type {ShadowRoot} */ (headless), modules);

const colours = HighlightStyle.define([
  { tag: tags.propertyName, class: 'of-name' },
  { tag: [tags.string, tags.content], class: 'of-text' },
  { tag: [tags.number, tags.bool, tags.null, tags.labelName, tags.typeName], class: 'of-literal' },
  { tag: [tags.comment, tags.meta], class: 'of-comment' },
]);

/**
 * @typedef {object} Options
 * @property {string} text
 * @property {import('../Pages/editor.js').Language} language
 * @property {boolean} readOnly
 * @property {string} label
 * @property {() => void} [onChange]
 * @property {(warning: string) => void} [onCheck] Gets what is wrong with the syntax, or an empty text.
 */

/**
 * Chromium replaces a selection by text with an inline style, which the security policy forbids. So the editor does that itself.
 * @param {InputEvent} event
 * @param {EditorView} view
 * @returns {boolean} Whether the event is handled.
 */
function typeOverSelection(event, view) {
  const selection = document.getSelection();
  const range = selection?.rangeCount ? selection.getRangeAt(0) : null;
  if (event.inputType !== 'insertText' || event.data === null || !range || range.collapsed) return false;
  // The editor learns of a selection a moment after the browser has it.
  if (view.state.selection.main.empty) {
    view.dispatch({ selection: { anchor: view.posAtDOM(range.startContainer, range.startOffset), head: view.posAtDOM(range.endContainer, range.endOffset) } });
  }
  view.dispatch(view.state.replaceSelection(event.data), { userEvent: 'input.type', scrollIntoView: true });
  return true;
}

/** @param {Options} options */
function forEditing({ language, onChange, onCheck }) {
  return [
    history(),
    bracketMatching(),
    EditorView.domEventHandlers({ beforeinput: typeOverSelection }),
    // Tab is not bound, so it leaves the editor. Ctrl+Enter saves.
    keymap.of([...defaultKeymap.filter(binding => binding.key !== 'Mod-Enter' && binding.key !== 'Escape'), ...historyKeymap]),
    EditorView.updateListener.of(update => update.docChanged && onChange?.()),
    linter(({ state: { doc } }) => {
      const fault = faultIn(doc.toString(), language);
      if (!fault) {
        onCheck?.('');
        return [];
      }

      const at = Math.min(fault.at ?? 0, doc.length);
      onCheck?.(fault.at === undefined ? fault.message : `Line ${doc.lineAt(at).number}: ${fault.message}`);
      return fault.at === undefined ? [] : [{ from: at, to: Math.min(at + 1, doc.length), severity: 'warning', message: fault.message }];
    }, { delay: 400 }),
  ];
}

const forReading = [EditorState.readOnly.of(true), EditorView.editable.of(false), keymap.of([{ key: 'Mod-a', run: selectAll }])];

/** @param {Options} options */
const stateOf = options => EditorState.create({
  doc: options.text,
  extensions: [
    lineNumbers(),
    foldGutter(),
    highlightSpecialChars(),
    EditorView.lineWrapping,
    EditorView.contentAttributes.of({ 'aria-label': options.label, tabindex: '0' }),
    syntaxHighlighting(colours),
    { json, yaml, text: () => [] }[options.language](),
    search({ top: true }),
    keymap.of([...searchKeymap, ...foldKeymap]),
    options.readOnly ? forReading : forEditing(options),
  ],
});

/** A text with its history of edits. It outlives the views that show it. */
export class Code {
  #options;
  #state;
  /** @type {EditorView | null} */
  #view = null;

  /** @param {Options} options */
  constructor(options) {
    this.#options = options;
    this.#state = stateOf(options);
  }

  /**
   * Shows the text until the returned function is called.
   * @param {HTMLElement} parent
   */
  showIn(parent) {
    const view = new EditorView({ state: this.#state, parent });
    view.dom.addEventListener('keydown', event => this.#keepFromPage(event));
    this.#view = view;
    return () => {
      this.#state = view.state;
      this.#view = null;
      view.destroy();
    };
  }

  text() {
    return (this.#view?.state ?? this.#state).doc.toString();
  }

  /**
   * Replaces the text as an edit that Ctrl+Z takes back.
   * @param {string} text
   */
  setText(text) {
    const state = this.#view?.state ?? this.#state;
    const edit = state.update({ changes: { from: 0, to: state.doc.length, insert: text } });
    this.#state = edit.state;
    this.#view?.dispatch(edit);
  }

  focus() {
    this.#view?.focus();
  }

  search() {
    if (this.#view) openSearchPanel(this.#view);
  }

  /**
   * The page has shortcuts of single keys. What is typed here must not reach them, but an Escape that closed nothing here does.
   * @param {KeyboardEvent} event
   */
  #keepFromPage(event) {
    const isInSearch = event.target instanceof Element && event.target.closest('.cm-panels') !== null;
    const isTyped = (isInSearch || !this.#options.readOnly) && event.key !== 'Escape' && !event.ctrlKey && !event.metaKey;
    if (isTyped || event.defaultPrevented) event.stopPropagation();
    // Enter in a field would submit the dialog around it.
    if (event.key === 'Enter' && event.target instanceof HTMLInputElement) event.preventDefault();
  }
}
