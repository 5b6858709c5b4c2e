// Copies the pages of the site into a directory for DocFX. Each part of docs/README.md becomes a tab with a folder and a navigation of its own.
// The site has the README and every page that links lead to from there.
//   usage: node eng/site/stage.mjs DIRECTORY
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

/** @typedef {{name: string, file?: string, items?: Entry[]}} Entry */
/** @typedef {{name: string, folder: string, page: string, text: string, entries: Entry[]}} Tab Its first page is `text`, which comes from `page`. */

const root = path.join(import.meta.dirname, '../..');
const [output] = process.argv.slice(2);
const sourceUrl = process.env.TENET_SOURCE_URL?.replace(/\/$/, '');
const commit = sourceUrl && execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).trim();

const contents = 'docs/README.md';
const changes = 'CHANGELOG.md';
/** These list the pages of their folders, which the table of contents leaves to them. */
const indexes = ['docs/adr/README.md', 'docs/spec/README.md'];
/** Code is matched first, so that what looks like a link in it stays as it is. */
const codeOrLink = /^```[^]*?^```|`[^`\n]*`|(?<image>!?)\[(?<text>(?:[^[\]`\n]|`[^`\n]*`)*)\]\((?!\w+:)(?<target>[^)#\s]*)(?<heading>#[^)\s]+)?\)/gm;

/** @type {(file: string) => string} */
const read = file => fs.readFileSync(path.join(root, file), 'utf8');

/** @type {(page: string) => string} */
const titleOf = page => read(page).match(/^# (.*)/m)?.[1].replaceAll('`', '') ?? page;

/** @type {(heading: string) => string} */
const anchorOf = heading => `#${heading.toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-')}`;

/**
 * @param {string} file
 * @param {string | Buffer} content
 */
function write(file, content) {
  fs.mkdirSync(path.dirname(path.join(output, file)), { recursive: true });
  fs.writeFileSync(path.join(output, file), content);
}

/**
 * The pages with which the rows of a table, or the items of a list, begin.
 * @param {string} page
 * @param {string} text
 * @returns {Entry[]}
 */
function rowsOf(page, text) {
  return [...text.matchAll(/^[|-] \[([^\]]+)\]\(([^)#]+\.md)\)/gm)].map(([, name, target]) => {
    const file = path.join(path.dirname(page), target);
    return { name: name.endsWith('.md') ? titleOf(file) : name, file, items: indexes.includes(file) ? rowsOf(file, read(file)) : undefined };
  });
}

/**
 * @param {string} part The text of docs/README.md from a heading of the second level, without its marks.
 * @returns {Tab}
 */
function tabOf(part) {
  const name = part.split('\n')[0];
  const entries = part.split('\n### ').slice(1).map(chapter => ({ name: chapter.split('\n')[0], items: rowsOf(contents, chapter) }));
  return { name, folder: name.toLowerCase(), page: contents, text: `# ${part.replaceAll('\n### ', '\n## ')}`, entries };
}

const [manual, reference, internals] = read(contents).split('\n## ').slice(1).map(tabOf);
/** @type {Tab} */
const releases = { name: 'Releases', folder: 'releases', page: changes, text: read(changes), entries: rowsOf(changes, read(changes)) };
const tabs = [manual, reference, releases, internals];
manual.entries.push({ name: '.NET packages', items: rowsOf('README.md', read('README.md')).map(({ name }) => ({ name, file: `src/${name}/README.md` })) });

/** @type {(entries: Entry[]) => string[]} */
const filesOf = entries => entries.flatMap(({ file, items = [] }) => [...(file ? [file] : []), ...filesOf(items)]);

/** The tab of each page that a navigation lists. Other pages describe the repository, and are internals. */
const listed = new Map(tabs.flatMap(tab => filesOf(tab.entries).map(file => [file, tab])));

/**
 * Where a file is on the site.
 * @param {string} file
 * @param {string} heading
 * @returns {string}
 */
function placeOf(file, heading = '') {
  if (file === 'README.md') return `index.md${heading}`;
  if (!file.endsWith('.md')) return file;
  const starts = tabs.filter(tab => tab.page === file);
  const start = starts.find(tab => [tab, ...tab.entries].some(({ name }) => anchorOf(name) === heading)) ?? starts[0];
  if (start) return `${start.folder}/index.md${heading}`;
  const { folder } = listed.get(file) ?? internals;
  return `${folder}/${file.replace(new RegExp(`^docs/(${folder}/)?`), '')}${heading}`;
}

/** A set's loop also visits what is added meanwhile. */
const files = new Set(['README.md', ...listed.keys()]);

/**
 * Writes a page, and adds the pages and images that it links to.
 * @param {string} page
 * @param {string} source
 * @param {string} place
 */
function stage(page, source, place) {
  write(place, source.replace(codeOrLink, (all, ...rest) => {
    const { image, text, target, heading = '' } = rest.at(-1);
    if (target === undefined) return all;
    const file = target ? path.join(path.dirname(page), target) : page;
    if (!fs.existsSync(path.join(root, file))) {
      console.error(`docs: ${page} links to ${target}, which does not exist`);
      process.exitCode = 1;
      return text;
    }
    if (image || file.endsWith('.md')) {
      if (!tabs.some(tab => tab.page === file)) files.add(file);
      return `${image}[${text}](${path.relative(path.dirname(place), placeOf(file, heading))})`;
    }
    if (sourceUrl) return `[${text}](${sourceUrl}/blob/${commit}/${file}${heading})`;
    return text.includes(file) ? text : `<abbr title="${file} in the source">${text}</abbr>`;
  }));
}

for (const tab of tabs) stage(tab.page, tab.text, `${tab.folder}/index.md`);
for (const file of files) {
  if (file.endsWith('.md')) stage(file, read(file), placeOf(file));
  else write(file, fs.readFileSync(path.join(root, file)));
}

const unlisted = [...files].filter(file => file.endsWith('.md') && file !== 'README.md' && !listed.has(file)).sort();
internals.entries.push({ name: 'Parts of the repository', items: unlisted.map(file => ({ name: titleOf(file), file })) });

/** @type {(folder: string, entries: Entry[]) => object[]} */
const navigation = (folder, entries) =>
  entries.map(({ name, file, items }) => ({ name, href: file && path.relative(folder, placeOf(file)), items: items && navigation(folder, items) }));

// JSON is YAML too.
for (const { folder, entries } of tabs) write(`${folder}/toc.yml`, JSON.stringify([{ name: 'Contents', href: 'index.md' }, ...navigation(folder, entries)]));
const bar = tabs.map(({ name, folder }) => ({ name, href: `${folder}/`, topicHref: `${folder}/index.md` }));
write('toc.yml', JSON.stringify(bar.toSpliced(2, 0, { name: '.NET API', href: 'api/', topicHref: 'api/Tenet.Client.yml' })));
write('icon.png', fs.readFileSync(path.join(root, 'eng/icon.png')));
