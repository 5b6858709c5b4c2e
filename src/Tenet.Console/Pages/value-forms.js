// The forms in which a value can be read, and its text in each. A Secret's data is in none of them unless the caller says so.
import { decode, size } from './bytes.js';
import { parse, textOf, toJson, toYaml } from './json.js';
import { encryptionOf, identityOf, readKubernetes, withoutManagedFields } from './kubernetes.js';
import { decoded, isSecret, masked } from './secrets.js';

/** @import { Node } from './nodes.js' */

/** @typedef {[kind: string, text: string][]} Pieces */

const hexMax = 256 * 1024;

/** @type {[string, RegExp][]} */
const images = [
  ['image/png', /^\x89PNG/],
  ['image/jpeg', /^\xff\xd8\xff/],
  ['image/gif', /^GIF8/],
  ['image/webp', /^RIFF....WEBP/s],
  ['image/svg+xml', /^\s*(<\?xml[^>]*>\s*)?<svg[\s>]/],
];

/** @param {string} value */
export const imageType = value => images.find(([, start]) => start.test(value.slice(0, 200)))?.[0];

/**
 * The forms in which a value can be shown, the best one first.
 * @param {string} key
 * @param {string} value
 * @returns {[name: string, title: string][]}
 */
export function formsOf(key, value) {
  const text = decode(value);
  const object = identityOf(value);
  const isHidden = isSecret(key, value);
  const isJson = !object && !isHidden && text !== null && /^\s*[[{]/.test(text) && parse(text) !== null;
  /** @type {[name: string, title: string, fits: unknown][]} */
  const all = [
    ['kubernetes', 'Kubernetes', object],
    ['kubernetes-json', 'JSON', object],
    ['kubernetes-decoded', 'Decoded', object && isHidden],
    ['kubernetes-managed', 'Managed fields', object?.hasManagedFields],
    ['image', 'Image', !isHidden && imageType(value)],
    ['json', 'JSON', isJson],
    ['yaml', 'YAML', isJson],
    ['text', 'Text', text !== null && !value.startsWith('k8s\0')],
    ['hex', 'Hex', true],
  ];
  return all.filter(([, , fits]) => fits).map(([name, title]) => [name, title]);
}

/**
 * The value in a form. Throws if it is a damaged object of Kubernetes.
 * @param {string} key
 * @param {string} value
 * @param {string} form
 * @param {boolean} showsSecret
 * @param {{ other?: string, mark?: string }} [compared] The version of a Secret that this one is compared with.
 * @returns {Pieces}
 */
export function piecesIn(key, value, form, showsSecret, { other, mark } = {}) {
  const isHidden = !showsSecret && isSecret(key, value);
  if (form.startsWith('kubernetes')) {
    const object = objectIn(value, form);
    const shown = isHidden ? masked(object, { other: other ? objectIn(other, form) : undefined, mark }) : object;
    return form === 'kubernetes-json' ? toJson(shown) : toYaml(shown);
  }

  if (isHidden) return [['', '***']];
  switch (form) {
    case 'json': return toJson(parse(decode(value)));
    case 'yaml': return toYaml(parse(decode(value)));
    case 'text': return [['', decode(value)]];
    default: return [['', hex(value)]];
  }
}

/**
 * @param {string} value
 * @param {string} form
 * @returns {Node}
 */
function objectIn(value, form) {
  const object = readKubernetes(value);
  if (form === 'kubernetes-managed') return object;
  return withoutManagedFields(form === 'kubernetes-decoded' ? decoded(object) : object);
}

/** @param {string} value */
function hex(value) {
  const lines = [];
  for (let i = 0; i < Math.min(value.length, hexMax); i += 16) {
    const part = value.slice(i, i + 16);
    const digits = Array.from(part, c => c.charCodeAt(0).toString(16).padStart(2, '0'));
    const halves = [digits.slice(0, 8), digits.slice(8)].map(half => half.join(' ').padEnd(23));
    lines.push([i.toString(16).padStart(8, '0'), ...halves, part.replace(/[^\x20-\x7e]/g, '·')].join('  '));
  }

  if (value.length > hexMax) lines.push(`… ${size(value.length - hexMax)} more`);
  return lines.join('\n');
}

/**
 * One line for a list: the kind and name of an object of Kubernetes, the beginning of a text, or the size of other bytes.
 * @param {string} key
 * @param {string} value
 * @param {number} [length]
 * @returns {string}
 */
export function previewOf(key, value, length = 300) {
  const object = identityOf(value);
  if (object) return `${object.kind} ${object.name}`.slice(0, length);
  if (isSecret(key, value)) return 'Secret';
  if (encryptionOf(value)) return `encrypted, ${size(value.length)}`;
  return decode(value)?.slice(0, length) ?? size(value.length);
}

/**
 * Two values as texts to compare, in the best form that both have and in which they differ. The texts are equal only if the values are, or if the form is ''.
 * @param {string} key
 * @param {string} before Empty if there is none.
 * @param {string} after
 * @param {boolean} showsSecret
 * @returns {{ form: string, texts: [string, string] }}
 */
export function textsToCompare(key, before, after, showsSecret) {
  const values = [before, after].filter(Boolean);
  const offered = values.map(value => formsOf(key, value).map(([name]) => name));
  const shared = ['kubernetes', 'json', 'text', 'hex'].filter(name => offered.every(names => names.includes(name)));
  if (shared[0] === 'kubernetes') shared.splice(1, 0, 'kubernetes-managed');
  // The bytes of another value beside a Secret may be a copy of its data.
  const isHidden = !showsSecret && values.some(value => isSecret(key, value));
  const forms = isHidden ? shared.filter(name => name.startsWith('kubernetes') && values.every(value => isSecret(key, value))) : shared;
  for (const form of forms) {
    /** @type {(value: string, other: string, mark: string) => string} */
    const text = (value, other, mark) => value && textOf(piecesIn(key, value, form, showsSecret, { other, mark }));
    try {
      /** @type {[string, string]} */
      const texts = [text(before, after, 'before'), text(after, before, 'after')];
      if (texts[0] !== texts[1] || before === after) return { form, texts };
    } catch {
      // A damaged object is compared as bytes.
    }
  }

  return { form: '', texts: ['', ''] };
}
