// Checks the built site: each link leads to a file and an anchor that exist, and nothing is loaded from another host.
// DocFX checks the links that authors write, but not those that it makes.
//   usage: node eng/site/check.mjs DIRECTORY
import fs from 'node:fs';
import path from 'node:path';

const [site] = process.argv.slice(2);
const files = fs.readdirSync(site, { recursive: true, encoding: 'utf8' });
const texts = new Map(files.filter(file => /\.(html|css)$/.test(file)).map(file => [file, fs.readFileSync(path.join(site, file), 'utf8')]));
const reference = /<(?<tag>\w+)\b[^>]*?\s(?:href|src)="(?<url>[^"]*)"/g;
const styleReference = /(?:url\(|@import )["']?(?<url>[^)"']*)/g;

/**
 * Says what is wrong with a reference, if anything.
 * @param {string} file
 * @param {string | undefined} tag
 * @param {string} url
 * @returns {string | undefined}
 */
function faultOf(file, tag, url) {
  if (url.startsWith('data:')) return undefined;
  if (/^(\w+:|\/\/)/.test(url)) return tag === 'a' ? undefined : 'is on another host';
  const [name, anchor] = decodeURIComponent(url).replace(/\?[^#]*/, '').split('#');
  const target = name ? path.join(path.dirname(file), name) : file;
  if (!fs.existsSync(path.join(site, target))) return 'does not exist';
  return anchor && texts.get(target)?.includes(` id="${anchor}"`) === false ? 'has no such anchor' : undefined;
}

for (const [file, text] of texts) {
  for (const { groups = {} } of text.matchAll(file.endsWith('.css') ? styleReference : reference)) {
    const fault = faultOf(file, groups.tag, groups.url);
    if (!fault) continue;
    console.error(`docs: ${file} refers to ${groups.url}, which ${fault}`);
    process.exitCode = 1;
  }
}
