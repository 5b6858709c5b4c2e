// Changes only the white space between the parts of JSON. Numbers and escapes stay as they are spelled, and so does a line end after the last part.

/** @type {(json: string) => string[]} */
const partsOf = json => json.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g) ?? [];

/** @type {(json: string) => string} */
const lastEndOf = json => /\r?\n$/.exec(json)?.[0] ?? '';

/**
 * @param {string} text
 * @returns {string} Empty if the text is JSON.
 */
export function whyNoJson(text) {
  try {
    JSON.parse(text);
    return '';
  } catch (failure) {
    return /** @type {Error} */ (failure).message;
  }
}

/** @type {(json: string) => string} */
export const compactJson = json => partsOf(json).join('') + lastEndOf(json);

/**
 * @param {string} json
 * @returns {string} Indented by two spaces.
 */
export function formatJson(json) {
  const end = json.includes('\r\n') ? '\r\n' : '\n';
  let depth = 0;
  let previous = '';
  const pieces = partsOf(json).map(part => {
    const isFirst = previous === '{' || previous === '[';
    const isClosing = part === '}' || part === ']';
    depth += Number(isFirst) - Number(isClosing);
    const breaks = previous === ',' || isFirst !== isClosing;
    previous = part;
    return (breaks ? end + '  '.repeat(depth) : '') + (part === ':' ? ': ' : part);
  });
  return pieces.join('') + lastEndOf(json);
}
