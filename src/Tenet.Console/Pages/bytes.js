// Keys and values are bytes. They are kept as strings with one character for each byte: these can be compared, put into maps and sent as they are.

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

// Control characters, and those that change the order or width of others: a key must not look like another one.
const hidden = /[\u0000-\u001f\u007f-\u009f\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;

export function toArray(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let i = 0; i < bytes.length; i++) array[i] = bytes.charCodeAt(i);
  return array;
}

export function fromArray(array) {
  let bytes = '';
  for (let i = 0; i < array.length; i += 8192) bytes += String.fromCharCode.apply(null, array.subarray(i, i + 8192));
  return bytes;
}

/** The bytes of a text. */
export const encode = text => fromArray(encoder.encode(text));

/** The text that the bytes are, or null if they are not UTF-8. */
export function decode(bytes) {
  if (/^[\x00-\x7f]*$/.test(bytes)) return bytes;
  try {
    return strict.decode(toArray(bytes));
  } catch {
    return null;
  }
}

const escape = bytes => Array.from(bytes, byte => '\\x' + byte.charCodeAt(0).toString(16).padStart(2, '0')).join('');

// A backslash that `typed` would take for the beginning of a byte.
const misread = /\\(?=x[0-9a-f]{2})/gi;

/** One line that shows the bytes to a person. `typed` makes the same bytes of it. */
export function show(bytes) {
  const text = decode(bytes);
  return text === null
    ? bytes.replace(misread, escape).replace(/[^\x20-\x7e]/g, escape)
    : text.replace(misread, escape).replace(hidden, character => escape(encode(character)));
}

/** What a person typed for a key: text, in which \xNN stands for a byte. */
export const typed = text => encode(text).replace(/\\x([0-9a-f]{2})/gi, (_, digits) => String.fromCharCode(parseInt(digits, 16)));

/** The first key after all keys with a prefix. "\0" stands for the end of all keys. */
export function endOfPrefix(prefix) {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const code = prefix.charCodeAt(i);
    if (code < 255) return prefix.slice(0, i) + String.fromCharCode(code + 1);
  }
  return '\0';
}

/** For the part of the address after #. */
export const toAddress = bytes => bytes.replace(/[^\w./:@~-]/g, c => '%' + c.charCodeAt(0).toString(16).padStart(2, '0').toUpperCase());

export const fromAddress = text => text.replace(/%([0-9a-f]{2})/gi, (_, digits) => String.fromCharCode(parseInt(digits, 16)));

export function size(count) {
  if (count < 1000) return `${count} B`;
  const unit = count < 1e6 ? [1e3, 'kB'] : count < 1e9 ? [1e6, 'MB'] : [1e9, 'GB'];
  return `${(count / unit[0]).toFixed(count / unit[0] < 10 ? 1 : 0)} ${unit[1]}`;
}

export const number = value => Number(value).toLocaleString('en-US');
