import { isUnchanged, put, read, transact } from './api.js';
import { decode, encode } from './bytes.js';
import { ask, attempt, button, h, tell } from './dom.js';
import { createEditor, languageOf } from './editor.js';
import { compactJson, formatJson, whyNoJson } from './json-layout.js';
import { showValueChanges } from './values.js';

/**
 * @typedef {object} Editing
 * @property {HTMLElement} element
 * @property {() => string | null} draft The text, if it differs from the stored one.
 * @property {() => void} warn Says that somebody else has changed the key.
 * @property {() => void} focus
 */

/**
 * @typedef {object} EditingOptions
 * @property {boolean} isJson Whether only JSON may be saved.
 * @property {() => void} left Called if the editor is left without a write.
 * @property {(revision: number) => Promise<void>} saved Gets the revision of the write, or 0 if it replaced somebody else's value.
 */

/**
 * Somebody else was faster: shows the difference, and lets the person decide.
 * @param {string} key
 * @param {string} mine
 * @returns {Promise<boolean | undefined>} True if the value was written.
 */
async function settle(key, mine) {
  const theirs = await read(key);
  return ask({
    title: 'Somebody has changed this key meanwhile',
    isWide: true,
    body: theirs
      ? [h('p', {}, 'What your value would change in theirs:'), showValueChanges(key, theirs.value, mine)]
      : [h('p', {}, 'The key has been deleted. Saving creates it again.')],
    yes: 'Save mine',
    submit: async () => {
      if (await transact([isUnchanged(key, theirs?.revision ?? 0)], [put(key, mine, theirs ? { ignore_lease: true } : {})])) return true;
      throw new Error('The key has changed again. Close this and save once more.');
    },
  });
}

/**
 * Edits the text of a value as it is stored. A text that is the same is not written.
 * @param {import('./readable.js').Stored} stored Its value is UTF-8.
 * @param {EditingOptions} options
 * @returns {Promise<Editing>}
 */
export async function editValue({ key, value, revision }, { isJson, left, saved }) {
  const text = decode(value) ?? '';
  const notice = h('div', { class: 'notice', hidden: true }, 'Somebody has changed this key since you began. Save shows you both values.');
  const checked = () => {
    const why = isJson ? whyNoJson(editor.text()) : '';
    if (why) throw new Error(`This is no JSON: ${why}. To save any text, choose "Text" before "Edit".`);
    return editor.text();
  };
  const write = async () => {
    if (editor.text() === text) {
      tell('Nothing was changed');
      left();
      return;
    }
    const mine = encode(checked());
    const written = await transact([isUnchanged(key, revision)], [put(key, mine, { ignore_lease: true })]);
    if (written || await settle(key, mine)) await saved(written);
  };
  let isSaving = false;
  const save = async () => {
    if (isSaving) return;
    isSaving = true;
    await attempt(write)();
    isSaving = false;
  };
  const editor = await createEditor({ text, language: isJson ? 'json' : languageOf(text), label: 'New value', onSave: save });
  /** @type {(name: string, title: string, layOut: (json: string) => string) => HTMLElement | false} */
  const layout = (name, title, layOut) => isJson && button(attempt(() => editor.setText(layOut(checked()))), { text: name, title });
  const bar = h('div', { class: 'bar' },
    layout('Format', 'Indent the JSON', formatJson), layout('Compact', 'Put the JSON on one line', compactJson),
    h('span', { class: 'hint grow' }, h('kbd', {}, 'Ctrl Enter'), ' saves, ', h('kbd', {}, 'Esc'), ' cancels'),
    button(left, { text: 'Cancel' }), button(save, { text: 'Save', class: 'primary' }));
  return {
    element: h('div', { class: 'editing' }, notice, bar, editor.element),
    draft: () => editor.text() === text ? null : editor.text(),
    warn: () => { notice.hidden = false; },
    focus: editor.focus,
  };
}
