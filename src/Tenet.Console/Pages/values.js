// Values on the screen. All functions take bytes. They need the key, because it can make a value a Secret.
import { codeBundle } from './bundles.js';
import { toArray } from './bytes.js';
import { showLineChanges } from './diff.js';
import { h } from './dom.js';
import { createViewer, languageOf } from './editor.js';
import { textOf } from './json.js';
import { encryptionOf, lacksFieldNames, loadFieldNames } from './kubernetes.js';
import { isSecret } from './secrets.js';
import { formsOf, imageType, piecesIn, textsToCompare } from './value-forms.js';
import { behindSecretNote, noted } from './value-notes.js';

export { formsOf, previewOf } from './value-forms.js';

/** @import { Pieces } from './value-forms.js' */

// Without the editor's library, longer values are shown without colours, and only their beginning.
const colouredMax = 300_000;
const shownMax = 2_000_000;

const noNames = 'The names of Kubernetes\' fields could not be loaded, so fields have their numbers. Open the value again to try once more.';

/** The Secret that somebody has asked to see. It stays so in its other forms, until another value or section is opened. */
let revealed = '';
addEventListener('hashchange', () => { revealed = ''; });

/**
 * The value in one of its forms as pieces that can be shown and copied. A Secret is masked as it is on the screen, so this is no text to edit.
 * @param {string} key
 * @param {string} value
 * @param {string} form
 */
export function piecesOf(key, value, form) {
  try {
    return piecesIn(key, value, formFor(key, value, form), value === revealed);
  } catch {
    return piecesIn(key, value, 'hex', value === revealed);
  }
}

/**
 * A form that the value lacks stands for its best one.
 * @param {string} key
 * @param {string} value
 * @param {string} wanted
 */
function formFor(key, value, wanted) {
  const forms = formsOf(key, value).map(([name]) => name);
  return forms.includes(wanted) ? wanted : forms[0];
}

/** @type {(key: string, value: string, form: string) => string} */
export const copyOf = (key, value, form) => textOf(piecesOf(key, value, form));

/**
 * An element that shows the value.
 * @param {string} key
 * @param {string} value
 * @param {string} wanted
 * @returns {HTMLElement}
 */
export function showValue(key, value, wanted) {
  if (value !== revealed) revealed = '';
  if (value.length === 0) return h('p', { class: 'empty' }, 'The value is empty.');
  const form = formFor(key, value, wanted);
  if (form === 'image') return showImage(value);
  const needs = [form !== 'hex' && codeBundle.module === undefined && codeBundle.load(), form !== 'hex' && lacksFieldNames(value) && loadFieldNames()];
  return after(needs, () => {
    if (!isSecret(key, value)) return showText(key, value, form, false);
    return behindSecretNote(value === revealed, isShown => {
      revealed = isShown ? value : '';
      return showText(key, value, form, isShown);
    });
  });
}

/**
 * An element with the differences of two values, in the form that fits both.
 * @param {string} key
 * @param {string | null | undefined} from Nothing if there is no value.
 * @param {string | null | undefined} to
 * @returns {HTMLElement}
 */
export function showValueChanges(key, from, to) {
  const values = [from ?? '', to ?? ''];
  if (values[0] === values[1]) return showLineChanges('', '');
  const hasSecret = values.some(value => isSecret(key, value));
  /** @param {boolean} showsSecret */
  const changes = showsSecret => {
    const { form, texts } = textsToCompare(key, values[0], values[1], showsSecret);
    if (form === '') return h('p', { class: 'empty' }, hasSecret && !showsSecret ? 'The values differ.' : 'The values differ only after their first 256 kB.');
    const lines = showLineChanges(...texts);
    if (form === 'hex') return withEncryptionNote(values, lines);
    return values.some(lacksFieldNames) ? noted(noNames, lines) : lines;
  };
  return after([values.some(lacksFieldNames) && loadFieldNames()], () => hasSecret ? behindSecretNote(false, changes) : changes(false));
}

/**
 * The element that `make` returns: at once if nothing is awaited, or else in the place of one that says so.
 * @param {(Promise<unknown> | false)[]} needs
 * @param {() => HTMLElement} make
 */
function after(needs, make) {
  if (!needs.some(Boolean)) return make();
  const place = h('div', { class: 'awaited' }, h('p', { class: 'empty' }, 'Reading…'));
  Promise.all(needs).then(() => place.replaceChildren(make()));
  return place;
}

/** @param {string} value */
function showImage(value) {
  const address = URL.createObjectURL(new Blob([toArray(value)], { type: imageType(value) }));
  return h('div', { class: 'image' }, h('img', { src: address, alt: 'The value as an image', load: () => URL.revokeObjectURL(address) }));
}

/**
 * @param {string} key
 * @param {string} value
 * @param {string} form
 * @param {boolean} showsSecret
 * @returns {HTMLElement}
 */
function showText(key, value, form, showsSecret) {
  let pieces;
  try {
    pieces = piecesIn(key, value, form, showsSecret);
  } catch (failure) {
    const cause = /** @type {Error} */ (failure).message;
    return noted(`This value cannot be read in this form, so these are its bytes. ${cause}`, showText(key, value, 'hex', showsSecret));
  }

  if (form === 'hex') return withEncryptionNote([value], plain(pieces, false));
  const text = textOf(pieces);
  const viewer = createViewer(text, form === 'text' ? languageOf(text) : form.endsWith('json') ? 'json' : 'yaml');
  const element = viewer ? h('div', { class: 'value' }, viewer) : plain(pieces, true);
  return lacksFieldNames(value) ? noted(noNames, element) : element;
}

/**
 * @param {string[]} values
 * @param {HTMLElement} element
 */
function withEncryptionNote(values, element) {
  const found = values.map(encryptionOf).findLast(Boolean);
  return found ? noted(`Kubernetes has encrypted this value (${found.provider}, key "${found.key}"). Only its API server can read it.`, element) : element;
}

/**
 * @param {Pieces} pieces
 * @param {boolean} hasNumbers
 */
function plain(pieces, hasNumbers) {
  const text = textOf(pieces);
  const lines = Math.min(text.slice(0, shownMax).split('\n').length, 50000);
  const numbers = hasNumbers && h('div', { class: 'numbers', 'aria-hidden': 'true' }, Array.from({ length: lines }, (_, i) => i + 1).join('\n'));
  const parts = text.length > colouredMax ? text.slice(0, shownMax) : pieces.map(([kind, part]) => kind ? h('span', { class: 'of-' + kind }, part) : part);
  const region = h('pre', { tabindex: '0', role: 'region', 'aria-label': 'Value' }, h('code', {}, parts));
  const element = h('div', { class: hasNumbers ? 'value' : 'value hex' }, numbers, region);
  return text.length > shownMax ? noted('This is only the beginning of the value.', element) : element;
}
