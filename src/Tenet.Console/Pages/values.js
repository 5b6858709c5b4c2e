import { decode, size, toArray } from './bytes.js';
import { h } from './dom.js';
import { nodeOf, parse, textOf, toJson, toYaml } from './json.js';
import { isKubernetes, readKubernetes } from './kubernetes.js';

// Longer values are shown without colours, and only their beginning.
const colouredMax = 300_000;
const shownMax = 2_000_000;

const images = [
  ['image/png', /^\x89PNG/],
  ['image/jpeg', /^\xff\xd8\xff/],
  ['image/gif', /^GIF8/],
  ['image/webp', /^RIFF....WEBP/s],
  ['image/svg+xml', /^\s*(<\?xml[^>]*>\s*)?<svg[\s>]/],
];

const imageType = value => images.find(([, start]) => start.test(value.slice(0, 200)))?.[0];

/** Objects of a form that is not known yet are shown as bytes. */
function canRead(value) {
  try {
    readKubernetes(value);
    return true;
  } catch {
    return false;
  }
}

/** The forms in which a value can be shown, the best one first: [name, title]. */
export function formsOf(value) {
  const text = decode(value);
  const forms = [];
  if (isKubernetes(value) && canRead(value)) forms.push(['kubernetes', 'Kubernetes'], ['kubernetes-json', 'JSON']);
  if (imageType(value)) forms.push(['image', 'Image']);
  if (text !== null && /^\s*[[{]/.test(text) && parse(text)) forms.push(['json', 'JSON'], ['yaml', 'YAML']);
  if (text !== null) forms.push(['text', 'Text']);
  forms.push(['hex', 'Hex']);
  return forms;
}

/** The value in one of its forms as pieces [kind, text] that can be shown, compared and copied. */
export function piecesOf(value, form) {
  switch (form) {
    case 'json': return toJson(parse(decode(value)));
    case 'yaml': return toYaml(parse(decode(value)));
    case 'kubernetes': return toYaml(nodeOf(readKubernetes(value)));
    case 'kubernetes-json': return toJson(nodeOf(readKubernetes(value)));
    case 'text': return [['', decode(value)]];
    default: return [['', hex(value)]];
  }
}

export const copyOf = (value, form) => textOf(piecesOf(value, form));

function hex(value) {
  const lines = [];
  for (let i = 0; i < Math.min(value.length, 256 * 1024); i += 16) {
    const part = value.slice(i, i + 16);
    const digits = Array.from(part, c => c.charCodeAt(0).toString(16).padStart(2, '0'));
    lines.push(`${i.toString(16).padStart(8, '0')}  ${digits.slice(0, 8).join(' ').padEnd(23)}  ${digits.slice(8).join(' ').padEnd(23)}  ${part.replace(/[^\x20-\x7e]/g, '·')}`);
  }
  if (value.length > 256 * 1024) lines.push(`… ${size(value.length - 256 * 1024)} more`);
  return lines.join('\n');
}

/** An element that shows the value. */
export function showValue(value, form) {
  if (value.length === 0) return h('p', { class: 'empty' }, 'The value is empty.');
  if (form === 'image') {
    const address = URL.createObjectURL(new Blob([toArray(value)], { type: imageType(value) }));
    return h('div', { class: 'image' }, h('img', { src: address, alt: 'The value as an image', load: () => URL.revokeObjectURL(address) }));
  }
  const pieces = piecesOf(value, form);
  const text = textOf(pieces);
  const lines = text.slice(0, shownMax).split('\n').length;
  const numbers = h('div', { class: 'numbers', 'aria-hidden': 'true' }, Array.from({ length: Math.min(lines, 50000) }, (_, i) => i + 1).join('\n'));
  const code = text.length > colouredMax
    ? h('code', {}, text.slice(0, shownMax))
    : h('code', {}, pieces.map(([kind, part]) => kind ? h('span', { class: 'of-' + kind }, part) : part));
  return h('div', { class: form === 'hex' ? 'value hex' : 'value' }, form !== 'hex' && numbers, h('pre', { tabindex: '0', role: 'region', 'aria-label': 'Value' }, code));
}
