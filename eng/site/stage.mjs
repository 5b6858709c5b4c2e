// Copies the pages of the site into a directory for DocFX, and makes its navigation from docs/README.md.
// The site has the README and every page that links lead to from there.
//   usage: node eng/site/stage.mjs DIRECTORY
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

/** @typedef {{name: string, href?: string, topicHref?: string, items?: Entry[]}} Entry */

const root = path.join(import.meta.dirname, '../..');
const [output] = process.argv.slice(2);
const sourceUrl = process.env.TENET_SOURCE_URL?.replace(/\/$/, '');
const commit = sourceUrl && execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).trim();

const contents = 'docs/README.md';
/** These list the pages of their folders, which the table of contents leaves to them. */
const indexes = ['docs/adr/README.md', 'docs/reference/README.md', 'docs/spec/README.md'];
/** Code is matched first, so that what looks like a link in it stays as it is. */
const codeOrLink = /^```[^]*?^```|`[^`\n]*`|(?<image>!?)\[(?<text>(?:[^[\]`\n]|`[^`\n]*`)*)\]\((?!\w+:|#)(?<target>[^)#\s]+)(?<heading>#[^)\s]+)?\)/gm;

/** @type {(file: string) => string} */
const read = file => fs.readFileSync(path.join(root, file), 'utf8');

/** @type {(file: string) => string} */
const stagedName = file => file === 'README.md' ? 'index.md' : file;

/** @type {(page: string, file: string) => string} */
const hrefFrom = (page, file) => path.relative(path.dirname(page), stagedName(file));

/**
 * @param {string} file
 * @param {string | Buffer} content
 */
function write(file, content) {
  fs.mkdirSync(path.dirname(path.join(output, file)), { recursive: true });
  fs.writeFileSync(path.join(output, file), content);
}

/**
 * Copies a page, and adds the pages and images that it links to.
 * @param {string} page
 * @param {Set<string>} files
 */
function stage(page, files) {
  write(stagedName(page), read(page).replace(codeOrLink, (all, ...rest) => {
    const { image, text, target, heading = '' } = rest.at(-1);
    if (!target) return all;
    const file = path.join(path.dirname(page), target);
    if (!fs.existsSync(path.join(root, file))) {
      console.error(`docs: ${page} links to ${target}, which does not exist`);
      process.exitCode = 1;
      return text;
    }
    if (image || file.endsWith('.md')) {
      files.add(file);
      return `${image}[${text}](${hrefFrom(page, file)}${heading})`;
    }
    if (sourceUrl) return `[${text}](${sourceUrl}/blob/${commit}/${file}${heading})`;
    return text.includes(file) ? text : `<abbr title="${file} in the source">${text}</abbr>`;
  }));
}

/**
 * The pages with which the rows of a table, or the items of a list, begin. A page gets only one place in the navigation.
 * @param {string} page
 * @param {string} text
 * @returns {Entry[]}
 */
function rowsOf(page, text) {
  return [...text.matchAll(/^[|-] \[([^\]]+)\]\(([^)#]+\.md)\)/gm)].flatMap(([, name, target]) => {
    const file = path.join(path.dirname(page), target);
    if (!unlisted.delete(file)) return [];
    const items = indexes.includes(file) ? rowsOf(file, read(file)) : undefined;
    return { name: name.endsWith('.md') ? titleOf(file) : name, href: hrefFrom(contents, file), items };
  });
}

/** @type {(page: string) => string} */
const titleOf = page => read(page).match(/^# (.*)/m)?.[1].replaceAll('`', '') ?? page;

// A set's loop also visits what is added meanwhile.
const files = new Set(['README.md']);
for (const file of files) {
  if (file.endsWith('.md')) stage(file, files);
  else write(file, fs.readFileSync(path.join(root, file)));
}

const unlisted = new Set([...files].filter(file => file.endsWith('.md') && !['README.md', 'CHANGELOG.md', contents].includes(file)).sort());
/** @type {Entry[]} */
const chapters = read(contents).split('\n## ').slice(1).map(chapter => ({ name: chapter.split('\n')[0], items: rowsOf(contents, chapter) }));
chapters.push({ name: '.NET packages', items: rowsOf('README.md', read('README.md')) });
chapters.push({ name: 'Parts of the repository', items: [...unlisted].map(file => ({ name: titleOf(file), href: hrefFrom(contents, file) })) });

// JSON is YAML too.
write('docs/toc.yml', JSON.stringify([{ name: 'Contents', href: 'README.md' }, ...chapters]));
write('toc.yml', JSON.stringify([
  { name: 'Manual', href: 'docs/', topicHref: contents },
  { name: '.NET API', href: 'api/', topicHref: 'api/Tenet.Client.yml' },
  { name: 'Changes', href: 'CHANGELOG.md' },
]));
write('icon.png', fs.readFileSync(path.join(root, 'eng/icon.png')));
