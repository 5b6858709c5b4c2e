import { parseAllDocuments } from 'yaml';

// The check of a longer YAML text would hold up typing.
const yamlCheckedMax = 100_000;

/** @typedef {{ message: string, at?: number }} Fault */

/**
 * The first fault in the syntax of a text, and its offset if that is known. An empty text has none.
 * @param {string} text
 * @param {import('../../Pages/editor.js').Language} language
 * @returns {Fault | null}
 */
export function faultIn(text, language) {
  if (language === 'text' || text.trim() === '') return null;
  return language === 'json' ? faultInJson(text) : faultInYaml(text);
}

/** @param {string} text */
function faultInJson(text) {
  try {
    JSON.parse(text.replace(/^\ufeff/, ' '));
    return null;
  } catch (failure) {
    const said = /** @type {Error} */ (failure).message;
    const position = /at position (\d+)/.exec(said);
    const cause = said.replace(/( in JSON)? at position [^]*|, (\.\.\.)?"[^]*is not valid JSON$/, '');
    return { message: `This is not valid JSON. ${cause}.`, at: position ? Number(position[1]) : undefined };
  }
}

/** @param {string} text */
function faultInYaml(text) {
  if (text.length > yamlCheckedMax) return { message: 'This text is too long for a check of its YAML.' };
  const [first] = parseAllDocuments(text, { prettyErrors: false, logLevel: 'silent' }).flatMap(one => one.errors);
  return first ? { message: `This is not valid YAML. ${first.message}.`, at: first.pos[0] } : null;
}
