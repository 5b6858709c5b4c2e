import { h } from './dom.js';

// Texts with more differences than this are shown as removed and added as a whole.
const editsMax = 1500;

/** The lines of two texts as [kind, line], where the kind is ' ', '-' or '+': the fewest changes that lead from one to the other (Myers). */
export function compare(before, after) {
  const a = before === '' ? [] : before.split('\n');
  const b = after === '' ? [] : after.split('\n');
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) start++;
  let end = 0;
  while (end < a.length - start && end < b.length - start && a.at(-1 - end) === b.at(-1 - end)) end++;
  const same = line => [' ', line];
  return [...a.slice(0, start).map(same), ...changes(a.slice(start, a.length - end), b.slice(start, b.length - end)), ...a.slice(a.length - end).map(same)];
}

function changes(a, b) {
  const reached = new Map([[1, 0]]);
  const steps = [];
  for (let edits = 0; edits <= Math.min(a.length + b.length, editsMax); edits++) {
    steps.push(new Map(reached));
    for (let k = -edits; k <= edits; k += 2) {
      let x = k === -edits || (k !== edits && reached.get(k - 1) < reached.get(k + 1)) ? reached.get(k + 1) : reached.get(k - 1) + 1;
      while (x < a.length && x - k < b.length && a[x] === b[x - k]) x++;
      reached.set(k, x);
      if (x >= a.length && x - k >= b.length) return trace(a, b, steps);
    }
  }
  return [...a.map(line => ['-', line]), ...b.map(line => ['+', line])];
}

function trace(a, b, steps) {
  const lines = [];
  let x = a.length;
  let y = b.length;
  for (let edits = steps.length - 1; edits >= 0; edits--) {
    const reached = steps[edits];
    const k = x - y;
    const isAdded = k === -edits || (k !== edits && reached.get(k - 1) < reached.get(k + 1));
    const fromX = edits === 0 ? 0 : reached.get(isAdded ? k + 1 : k - 1);
    const fromY = edits === 0 ? 0 : fromX - (isAdded ? k + 1 : k - 1);
    while (x > fromX && y > fromY && a[x - 1] === b[y - 1]) {
      lines.push([' ', a[--x]]);
      y--;
    }
    if (edits > 0) lines.push(isAdded ? ['+', b[--y]] : ['-', a[--x]]);
  }
  return lines.reverse();
}

/** For each removed line the one that probably took its place, and the other way round. */
function partnersOf(lines) {
  const partners = new Map();
  const lengthOf = (kind, from) => {
    let end = from;
    while (lines[end]?.[0] === kind) end++;
    return end - from;
  };
  for (let i = 0; i < lines.length;) {
    const removed = lengthOf('-', i);
    const added = lengthOf('+', i + removed);
    for (let k = 0; k < Math.min(removed, added); k++) {
      partners.set(i + k, lines[i + removed + k][1]);
      partners.set(i + removed + k, lines[i + k][1]);
    }

    i += Math.max(1, removed + added);
  }

  return partners;
}

const wordsOf = line => line.match(/[\p{L}\p{N}_]+|[^]/gu) ?? [];

/** A line in which the words are marked that its partner does not have, if they are alike. */
function marked(line, partner) {
  const [a, b] = [wordsOf(line), wordsOf(partner)];
  const most = Math.min(a.length, b.length);
  let start = 0;
  while (start < most && a[start] === b[start]) start++;
  let end = 0;
  while (end < most - start && a.at(-1 - end) === b.at(-1 - end)) end++;
  if (start + end < most / 2) return line;
  const part = (from, to) => a.slice(from, to).join('');
  return [part(0, start), h('mark', {}, part(start, a.length - end)), part(a.length - end)];
}

/** Shows the differences, with three lines around each. */
export function showLineChanges(before, after) {
  const lines = compare(before, after);
  if (lines.every(([kind]) => kind === ' ')) return h('p', { class: 'empty' }, 'The value is the same.');
  const isNear = lines.map((_, i) => lines.slice(Math.max(0, i - 3), i + 4).some(([kind]) => kind !== ' '));
  const partners = partnersOf(lines);
  const rows = [];
  let skipped = 0;
  const skip = () => {
    if (skipped > 0) rows.push(h('div', { class: 'skipped' }, skipped === 1 ? '1 unchanged line' : `${skipped} unchanged lines`));
    skipped = 0;
  };
  lines.forEach(([kind, line], i) => {
    if (!isNear[i]) {
      skipped++;
      return;
    }
    skip();
    rows.push(h('div', { class: { '-': 'removed', '+': 'added' }[kind] ?? false }, h('span', { class: 'sign' }, kind), partners.has(i) ? marked(line, partners.get(i)) : line, line === '' && ' '));
  });
  skip();
  return h('div', { class: 'changes', tabindex: '0', role: 'region', 'aria-label': 'Differences' }, rows);
}
