import { compare } from './diff.js';

// Editors end every line with \n. The functions here give a value its own line ends back.

const anyEnd = /\r\n?|\n/g;

/**
 * The text as an editor holds it.
 * @param {string} text
 */
export const withPlainEnds = text => text.replace(anyEnd, '\n');

/**
 * An edited text with the line ends of the original. A line that was kept or replaced keeps its end, and a new line gets the most frequent one.
 * @param {string} edited with \n only
 * @param {string} original
 * @returns {string}
 */
export function withEndsOf(edited, original) {
  if (!original.includes('\r')) return edited;
  const ends = original.match(anyEnd) ?? [];
  const usual = mostFrequent(ends);
  if (ends.every(end => end === usual)) return edited.replaceAll('\n', usual);

  /** @type {string[]} */
  const parts = [];
  /** @type {string[]} */
  let freed = [];
  let at = 0;
  // The added first line makes an empty text one line.
  for (const [kind, line] of compare('\n' + withPlainEnds(original), '\n' + edited).slice(1)) {
    if (kind === '-') {
      freed.push(ends[at++] ?? usual);
      continue;
    }

    if (kind === ' ') freed = [ends[at++] ?? usual];
    const end = freed.shift() ?? usual;
    // After a lone \r, an empty line that ends with \n would read as one \r\n.
    const wouldJoin = line === '' && end === '\n' && parts.at(-1) === '\r';
    parts.push(line, wouldJoin ? '\r' : end);
  }

  return parts.slice(0, -1).join('');
}

/** @param {string[]} ends */
function mostFrequent(ends) {
  const counts = ['\n', '\r\n', '\r'].map(end => ({ end, count: ends.filter(one => one === end).length }));
  return counts.reduce((best, one) => one.count > best.count ? one : best).end;
}
