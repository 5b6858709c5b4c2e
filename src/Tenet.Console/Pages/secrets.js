// Kubernetes' Secrets, which the console shows only when asked.
import { decode } from './bytes.js';
import { childOf, mapEntries, objectNode, sorted, textNode } from './nodes.js';

/** @import { Entry, Node } from './nodes.js' */

/**
 * Whether a value is a Secret in protobuf, JSON or YAML. A damaged one counts too, so this parses nothing.
 * @param {string} value Bytes or text.
 */
export function isSecret(value) {
  if (value.startsWith('k8s\0')) return value.slice(0, 24).includes('\x12\x06Secret');
  if (!value.includes('Secret')) return false;
  if (/^\s*\{/.test(value)) return isSecretInJson(value);
  return /^kind: *["']?Secret["']?\s*$/m.test(value) && /^(data|stringData):/m.test(value);
}

/** @param {string} value */
function isSecretInJson(value) {
  if (!/"kind"\s*:\s*"Secret"/.test(value)) return false;
  try {
    // Many objects refer to a Secret by its kind.
    return JSON.parse(value).kind === 'Secret';
  } catch {
    return true;
  }
}

/**
 * A Secret with *** for all that it keeps secret: its data, the copies that kubectl and others keep in annotations, and unknown fields.
 * @param {Node} secret
 * @param {{ other?: Node, mark?: string }} [compared] The mask is followed by the mark where the other version differs, as in kubectl diff.
 */
export function masked(secret, { other, mark } = {}) {
  /** @type {(node: Node, twin: Node | undefined) => Node} */
  const mask = (node, twin) => textNode(twin && JSON.stringify(twin) !== JSON.stringify(node) ? `*** (${mark})` : '***');
  /** @type {(node: Node, twin: Node | undefined, change: (name: string, child: Node, twin: Node | undefined) => Node) => Node} */
  const within = (node, twin, change) => node.entries ? mapEntries(node, (name, child) => change(name, child, childOf(twin, name))) : mask(node, twin);
  /** @type {(name: string, node: Node, twin: Node | undefined) => Node} */
  const annotation = (name, node, twin) => isCopy(name, node) ? mask(node, twin) : node;
  /** @type {(name: string, node: Node, twin: Node | undefined) => Node} */
  const metadata = (name, node, twin) => {
    if (name === 'annotations') return within(node, twin, annotation);
    return name.startsWith('field ') ? mask(node, twin) : node;
  };
  return within(secret, other, (name, node, twin) => {
    if (['apiVersion', 'kind', 'type', 'immutable'].includes(name)) return node;
    return within(node, twin, name === 'metadata' ? metadata : (_, child, its) => mask(child, its));
  });
}

/** @type {(name: string, annotation: Node) => boolean} */
const isCopy = (name, { text = '{' }) => /last-applied|token-secret\.value$/.test(name) || /^\s*\{/.test(text);

/**
 * A Secret as people write it: what is text stands in stringData, and only the rest stays in base64.
 * @param {Node} secret
 */
export function decoded(secret) {
  const texts = [...childOf(secret, 'stringData')?.entries ?? []];
  /** @type {Entry[]} */
  const rest = [];
  for (const [name, node] of childOf(secret, 'data')?.entries ?? []) {
    const text = textIn(node);
    if (text === null) rest.push([name, node]);
    else texts.push([name, textNode(text)]);
  }

  const entries = secret.entries?.filter(([name]) => name !== 'data' && name !== 'stringData') ?? [];
  if (rest.length > 0) entries.push(['data', objectNode(rest)]);
  if (texts.length > 0) entries.push(['stringData', objectNode(texts)]);
  return sorted(objectNode(entries));
}

/**
 * @param {Node} base64
 * @returns {string | null}
 */
function textIn({ type, text = '' }) {
  try {
    return type === 'text' ? decode(atob(text)) : null;
  } catch {
    return null;
  }
}
