// How YAML writes a text. Quotes stand where kubectl puts them: only where the text would read as something else.

const unprintable = /[\x00-\x09\x0b-\x1f\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]|\p{Surrogate}/u;
const syntax = /^$|^[\s,[\]{}#&*!|>'"%@`]|^[-?:](\s|$)|^(---|\.\.\.)|:(\s|$)|\s#|\s$|\n/;
const word = /^(true|false|null|yes|no|on|off|y|n|~|<<|=|[-+]?\.(inf|nan))$/i;
const numeral = /^[-+]?(0x[\da-f_]+|0o[0-7_]+|0b[01_]+|(\d[\d_]*(:[0-5]?\d)*(\.[\d_]*)?|\.[\d_]*)(e[-+]?\d+)?)$/i;
const date = /^\d{4}-\d\d?-\d\d?([Tt ]|$)/;

/**
 * A text on one line.
 * @param {string} text
 */
export function yamlText(text) {
  if (![unprintable, syntax, word, numeral, date].some(pattern => pattern.test(text))) return text;
  return JSON.stringify(text).replace(new RegExp(unprintable, 'gu'), character => '\\u' + character.charCodeAt(0).toString(16).padStart(4, '0'));
}

/**
 * Whether a text has several lines that can stand as they are below a "|".
 * @param {string} text
 */
export const fitsBlock = text => /[^\n]\n/.test(text) && !/^\s|\n\n$| \n| $/.test(text) && !unprintable.test(text);
