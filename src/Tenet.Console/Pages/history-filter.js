// The selector of the section History. The address holds it, so that a link shows the same changes.

import { typed } from './bytes.js';
import { field, h } from './dom.js';
import { bytesInput, checkbox } from './key-fields.js';
import { scopeOfPrefix } from './key-scope.js';
import { rangesOf } from './undo-calls.js';

/** @typedef {Record<string, string>} Filter The fields that are set, as they were typed. */

const texts = [
  ['prefix', 'Prefix', 'all keys'], ['match', 'Pattern', 'e.g. /apps/*/db', 'For whole keys. * is any text without a slash, ** is any text'],
  ['namespace', 'Namespace', 'any', 'A Kubernetes namespace and its objects'], ['author', 'Author', 'anyone', 'A user, or the name in a client certificate'],
  ['since', 'Since', 'e.g. 2h', 'Such as 2h, 14:05, 2026-03-01 14:05, a revision or a point'], ['until', 'Until', 'now', 'A time, a revision or a point'],
];

/** @type {(filter: Filter) => import('./key-scope.js').Scope} */
export const scopeOf = ({ prefix = '', exact }) => exact && prefix ? { prefixes: [], keys: [typed(prefix)] } : scopeOfPrefix(typed(prefix));

/**
 * @param {Filter} filter
 * @returns {object} All but the period, as a request has it.
 */
export function selectorOf(filter) {
  const { prefix = '', match = '', namespace, author, deletions } = filter;
  return { ranges: rangesOf(scopeOf(filter)), prefix: btoa(typed(prefix)), match: btoa(typed(match)), namespace, author, deletions: Boolean(deletions) };
}

/** @type {(filter: Filter) => string} All but the period, in words. Empty if that leaves nothing out. */
export const describe = ({ prefix, exact, match, namespace, author, deletions }) => [
  deletions && 'deletions', prefix && `${exact ? 'key' : 'prefix'} ${prefix}`, match && `pattern ${match}`,
  namespace && `namespace ${namespace}`, author && `author ${author}`,
].filter(Boolean).join(', ');

export class FilterForm {
  /** @type {HTMLFormElement} */
  element;

  /** @param {(filter: Filter) => void} changed Called when somebody presses Enter or leaves a field. A search may read the archive, so typing starts none. */
  constructor(changed) {
    const boxes = [['deletions', 'Only deletions'], ['exact', 'Exact key']].map(([name, text]) => {
      const { element, input } = checkbox(text, false);
      input.name = name;
      return element;
    });
    this.element = h('form', { class: 'log-filter', role: 'search', 'aria-label': 'Filter', change: () => changed(this.filter) },
      texts.map(([name, label, placeholder, title]) => field(label, bytesInput('', { name, placeholder, title }))),
      h('div', { class: 'log-checks' }, boxes, h('span', { class: 'grow' }), h('small', {}, 'Press Enter to search')));
  }

  /** @returns {Filter} */
  get filter() {
    /** @type {(input: HTMLInputElement) => string} Spaces can be a part of a key. */
    const valueOf = ({ type, checked, name, value }) => {
      if (type === 'checkbox') return checked ? '1' : '';
      return ['prefix', 'match', 'author'].includes(name) ? value : value.trim();
    };
    return Object.fromEntries([...this.element.querySelectorAll('input')].map(input => [input.name, valueOf(input)]).filter(([, value]) => value));
  }

  set filter(filter) {
    for (const input of this.element.querySelectorAll('input')) {
      if (input.type === 'checkbox') input.checked = filter[input.name] === '1';
      else input.value = filter[input.name] ?? '';
    }
  }
}
