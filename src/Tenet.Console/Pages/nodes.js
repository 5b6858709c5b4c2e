// Values in the form that json.js parses and writes. Numbers keep all their digits, and any text can be a name.

/** @typedef {[name: string, value: Node]} Entry */

/**
 * @typedef {object} Node
 * @property {'object' | 'array' | 'text' | 'literal'} type
 * @property {Entry[]} [entries]
 * @property {Node[]} [items]
 * @property {string} [text]
 */

/** @type {(entries: Entry[]) => Node} */
export const objectNode = entries => ({ type: 'object', entries });

/** @type {(items: Node[]) => Node} */
export const arrayNode = items => ({ type: 'array', items });

/** @type {(text: string) => Node} */
export const textNode = text => ({ type: 'text', text });

/** @type {(value: bigint | number | boolean | null) => Node} */
export const literalNode = value => ({ type: 'literal', text: String(value) });

/** @type {(node: Node | undefined, name: string) => Node | undefined} */
export const childOf = (node, name) => node?.entries?.findLast(entry => entry[0] === name)?.[1];

/**
 * A copy of an object in which each child is replaced, or left out for null. Any other node stays as it is.
 * @param {Node} node
 * @param {(name: string, child: Node) => Node | null} change
 * @returns {Node}
 */
export function mapEntries(node, change) {
  if (!node.entries) return node;
  return objectNode(node.entries.flatMap(([name, child]) => {
    const changed = change(name, child);
    return changed ? [/** @type {Entry} */ ([name, changed])] : [];
  }));
}

/**
 * A copy with the names of every object in order.
 * @param {Node} node
 * @returns {Node}
 */
export function sorted(node) {
  if (node.items) return arrayNode(node.items.map(sorted));
  const copy = mapEntries(node, (_, child) => sorted(child));
  copy.entries?.sort(([a], [b]) => Number(a > b) - Number(a < b));
  return copy;
}
