import { decode, encode } from './bytes.js';
import { parse } from './json.js';

// The files of import and export: keys with their values. A key or value that is no text is written as "base64:" and its bytes; so is one that begins with that word.

const mark = 'base64:';

const write = bytes => {
  const text = decode(bytes);
  return text === null || text.startsWith(mark) ? mark + btoa(bytes) : text;
};

const read = text => text.startsWith(mark) ? atob(text.slice(mark.length)) : encode(text);

export function writeEntries(records, format) {
  if (format === 'json') return `{\n${records.map(one => `  ${JSON.stringify(write(one.key))}: ${JSON.stringify(write(one.value))}`).join(',\n')}\n}\n`;
  return records.map(one => {
    const value = write(one.value);
    const isBlock = /^[^\s][^]*\n/.test(value) && !/[^\n\x20-\x7e\u00a0-\u2027\u202a-\ud7ff]/.test(value) && !/\n\n$/.test(value);
    return `${JSON.stringify(write(one.key))}: ${isBlock ? `|${value.endsWith('\n') ? '' : '-'}\n${value.replace(/\n$/, '').replace(/^(?=.)/gm, '  ')}` : JSON.stringify(value)}\n`;
  }).join('');
}

/** Reads such a file: { key, value } for each. */
export function readEntries(text) {
  const json = parse(text);
  if (json) {
    if (json.type !== 'object') throw new Error('The file must hold one object: keys with their values.');
    return json.entries.map(([key, value]) => {
      if (value.type !== 'text') throw new Error(`The value of ${key} must be a text in quotes.`);
      return { key: read(key), value: read(value.text) };
    });
  }
  return readYaml(text);
}

/** The part of YAML that is needed here: a mapping of texts, in quotes, plain, or as blocks after | and |-. */
function readYaml(text) {
  const lines = text.replace(/\r\n/g, '\n').split('\n');
  const entries = [];
  for (let i = 0; i < lines.length; i++) {
    if (/^\s*(#[^]*)?$|^---$/.test(lines[i])) continue;
    const [, name, rest] = /^("(?:[^"\\]|\\.)*"|'(?:[^']|'')*'|[^\s"'{[#&*!|>%@`-][^#]*?):(?: +([^]*))?$/.exec(lines[i]) ?? [];
    if (name === undefined) throw new Error(`Line ${i + 1} is no key with a value. The file must be JSON, or YAML with one key in each line.`);
    let value;
    const [, style] = /^(\|-?)(?:\s+#[^]*|\s*)$/.exec(rest ?? '') ?? [];
    if (style) {
      const block = [];
      const indent = /^ */.exec(lines[i + 1] ?? '')[0];
      if (!indent) throw new Error(`Line ${i + 2} must be indented.`);
      while (i + 1 < lines.length && (lines[i + 1].startsWith(indent) || lines[i + 1] === '')) block.push(lines[++i].slice(indent.length));
      while (block.at(-1) === '') block.pop();
      value = block.join('\n') + (style === '|' ? '\n' : '');
    } else {
      value = scalar(rest ?? '', i);
    }
    entries.push({ key: read(scalar(name, i)), value: read(value) });
  }
  return entries;
}

function scalar(text, line) {
  const [, quoted] = /^("[^"\\]*(?:\\.[^"\\]*)*"|'[^']*(?:''[^']*)*')(?:\s+#[^]*|\s*)$/.exec(text) ?? [];
  try {
    if (text.startsWith('"')) return JSON.parse(quoted);
  } catch {
    throw new Error(`Line ${line + 1}: the text in quotes is not complete, or has an escape that JSON does not know.`);
  }
  if (text.startsWith("'")) {
    if (!quoted) throw new Error(`Line ${line + 1}: the text in quotes is not complete.`);
    return quoted.slice(1, -1).replaceAll("''", "'");
  }
  if (/^[|>]/.test(text)) throw new Error(`Line ${line + 1}: a block must begin with | or |- alone.`);
  if (/^[[{&*!%@`]/.test(text)) throw new Error(`Line ${line + 1}: only texts can be values.`);
  return text.replace(/\s+#[^]*$/, '').trim();
}
