// Kubernetes' Secrets, which the console shows only when asked.
// Values come straight from the gateway, so the page has to judge them itself. It follows KubernetesSecrets.cs step by step, and both are tested with
// the cases in secret-cases.json.
import { decode } from './bytes.js';
import { arrayNode, childOf, mapEntries, objectNode, sorted, textNode } from './nodes.js';

/** @import { Entry, Node } from './nodes.js' */

const kindPattern = /\bkind["']?\s*:\s*["']?Secret(List)?\b/;
const dataPattern = /\b(data|stringData)["']?\s*:/;

/**
 * Whether a value is a Secret or a list with one, in protobuf, JSON or YAML. A damaged one counts too.
 * @param {string} key
 * @param {string} value Empty if there is none.
 */
export function isSecret(key, value) {
  if (value === '' || value.startsWith('k8s:enc:')) return false;
  if (key.startsWith('/registry/secrets/')) return true;
  if (value.startsWith('k8s\0')) return value.slice(0, 24).includes('\x06Secret');
  if (!value.includes('Secret')) return false;
  const kind = kindInJson(value);
  if (kind === null) return kindPattern.test(value);
  // Many objects refer to a Secret by its kind.
  if (kind !== '' && !kind.endsWith('List')) return kind === 'Secret';
  return kindPattern.test(value) && dataPattern.test(value);
}

/**
 * @param {string} value
 * @returns {string | null} Empty if the value has no kind or does not begin as a JSON object; null if it begins so and is none.
 */
function kindInJson(value) {
  if (!/^\s*\{/.test(value)) return '';
  try {
    const { kind } = JSON.parse(value);
    return typeof kind === 'string' ? kind : '';
  } catch {
    return null;
  }
}

/**
 * Whether a field of a Secret is hidden with all below it. Annotations are, because kubectl and other tools keep copies of the data there.
 * @param {string[]} path The field's name, then those of its parents.
 * @param {Node} node
 */
function isHidden(path, node) {
  const [name, parent] = path;
  if (path.length === 0) return false;
  if (path.length === 1 && ['apiVersion', 'kind', 'type', 'immutable'].includes(name)) return node.text === undefined;
  if (path.length === 1 && ['metadata', 'data', 'stringData'].includes(name)) return !node.entries;
  if (path.length === 2 && parent === 'metadata' && name === 'annotations') return !node.entries;
  if (path.length === 1 || ['data', 'stringData', 'annotations'].includes(parent)) return true;
  return name.startsWith('field ');
}

/**
 * A Secret with *** for each hidden field.
 * @param {Node} secret
 * @param {{ other?: Node, mark?: string }} [compared] The mask is followed by the mark where the other version differs, as in kubectl diff.
 */
export function masked(secret, { other, mark } = {}) {
  /** @type {(path: string[], node: Node, twin: Node | undefined) => Node} */
  const shown = (path, node, twin) => {
    if (isHidden(path, node)) return textNode(twin && JSON.stringify(twin) !== JSON.stringify(node) ? `*** (${mark})` : '***');
    if (node.items) return arrayNode(node.items.map((item, at) => shown([String(at), ...path], item, twin?.items?.[at])));
    return mapEntries(node, (name, child) => shown([name, ...path], child, childOf(twin, name)));
  };
  return shown([], secret, other);
}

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
