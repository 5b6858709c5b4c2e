// JSON as it was written: numbers keep all their digits, and names their order, which JSON.parse would lose.

import { fitsBlock, yamlText } from './yaml-text.js';

/** The value as nodes { type: 'object', entries } | { type: 'array', items } | { type: 'text', text } | { type: 'literal', text }; null if it is no JSON. */
export function parse(text) {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g);
  let at = 0;
  const node = () => {
    const token = tokens[at++];
    if (token === '{') {
      const entries = [];
      while (tokens[at] !== '}') {
        if (tokens[at] === ',') at++;
        const name = JSON.parse(tokens[at]);
        at += 2;
        entries.push([name, node()]);
      }
      at++;
      return { type: 'object', entries };
    }
    if (token === '[') {
      const items = [];
      while (tokens[at] !== ']') {
        if (tokens[at] === ',') at++;
        items.push(node());
      }
      at++;
      return { type: 'array', items };
    }
    return token[0] === '"' ? { type: 'text', text: JSON.parse(token) } : { type: 'literal', text: token };
  };
  try {
    return node();
  } catch {
    // Nested deeper than the stack.
    return null;
  }
}

const pieces = () => {
  const all = [];
  return { all, add: (kind, text) => { all.push([kind, text]); } };
};

/** Indented JSON, as pieces [kind, text] of which the kind is '', 'name', 'text' or 'literal'. */
export function toJson(root) {
  const { all, add } = pieces();
  const write = (node, indent) => {
    const children = node.entries ?? node.items;
    if (!children) {
      add(node.type, node.type === 'text' ? JSON.stringify(node.text) : node.text);
      return;
    }
    const [open, close] = node.entries ? '{}' : '[]';
    if (children.length === 0) {
      add('', open + close);
      return;
    }
    const inner = indent + '  ';
    children.forEach((child, i) => {
      add('', `${i === 0 ? open : ','}\n${inner}`);
      if (node.entries) {
        add('name', JSON.stringify(child[0]));
        add('', ': ');
      }
      write(node.entries ? child[1] : child, inner);
    });
    add('', `\n${indent}${close}`);
  };
  write(root, '');
  return all;
}

/** YAML, in the same pieces. */
export function toYaml(root) {
  const { all, add } = pieces();
  const write = (node, indent, isInline) => {
    const children = node.entries ?? node.items;
    if (!children) {
      if (node.type === 'text' && fitsBlock(node.text)) {
        const lines = node.text.replace(/\n$/, '').split('\n');
        add('', node.text.endsWith('\n') ? ' |' : ' |-');
        for (const line of lines) add('text', `\n${line && indent}${line}`);
        return;
      }
      add(node.type, ' ' + (node.type === 'text' ? yamlText(node.text) : node.text));
      return;
    }
    if (children.length === 0) {
      add('', node.entries ? ' {}' : ' []');
      return;
    }
    children.forEach((child, i) => {
      add('', isInline && i === 0 ? ' ' : `\n${indent}`);
      if (node.entries) {
        add('name', yamlText(child[0]));
        add('', ':');
        write(child[1], child[1].items ? indent : indent + '  ', false);
      } else {
        add('', '-');
        write(child, indent + '  ', true);
      }
    });
  };
  write(root, '', false);
  // The first line needs no break before it.
  if (all.length > 0) all[0][1] = all[0][1].replace(/^[\n ]/, '');
  return all;
}

export const textOf = all => all.map(piece => piece[1]).join('');
