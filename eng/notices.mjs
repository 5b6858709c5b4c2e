// Writes THIRD-PARTY-NOTICES.txt and sbom.cdx.json (a bill of materials in CycloneDX 1.6) for the three programs of one platform.
//   usage: node eng/notices.mjs VERSION PLATFORM DIRECTORY       (PLATFORM "any": the portable programs, which bring no runtime)
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { install, project } from './npm-packages.mjs';

/**
 * @typedef {object} Component
 * @property {string} name
 * @property {string} version
 * @property {string} purl
 * @property {string} license An SPDX expression.
 * @property {string} copyright
 * @property {string[]} texts Its licence, and the notices that it passes on.
 */

const root = path.join(project, '../..');
const [version, platform, output] = process.argv.slice(2);

/** @type {(file: string) => string} */
const read = file => fs.readFileSync(file, 'utf8').replace(/^\uFEFF/, '').replaceAll('\r\n', '\n').trim();

/**
 * The package's own files, and the standard text of its licence if it brings none.
 * @param {string} directory
 * @param {string} license
 */
function textsOf(directory, license) {
  const files = fs.readdirSync(directory).filter(file => /^(licen[cs]e|notice|third-?party-?notices)/i.test(file)).sort();
  const texts = files.map(file => read(path.join(directory, file)));
  if (files.some(file => /^licen/i.test(file))) return texts;
  const standard = path.join(root, license === 'Apache-2.0' ? 'LICENSE' : `eng/licenses/${license}.txt`);
  if (!fs.existsSync(standard)) throw new Error(`${directory} has no licence file. Check its licence ("${license}"), and add the text as ${standard}.`);
  return [read(standard), ...texts];
}

/** @type {(folders: string[], name: string, version: string) => Component} */
function fromNuGet(folders, name, version) {
  const directory = folders.map(folder => path.join(folder, name.toLowerCase(), version)).find(candidate => fs.existsSync(candidate));
  if (!directory) throw new Error(`${name} ${version} was not restored.`);
  const manifest = read(path.join(directory, `${name.toLowerCase()}.nuspec`));
  /** @type {(tag: string) => string | undefined} */
  const field = tag => new RegExp(`<${tag}(?: [^>]*)?>([^<]*)`).exec(manifest)?.[1].replaceAll('&amp;', '&');
  const license = field('license') ?? '';
  const copyright = field('copyright') ?? `Copyright ${field('authors')}`;
  return { name, version, purl: `pkg:nuget/${name}@${version}`, license, copyright, texts: textsOf(directory, license) };
}

/**
 * The packages that bring code to one program, and the runtime that is built into it.
 * @param {string} assetsFile
 * @returns {Component[]}
 */
function restoredFor(assetsFile) {
  const { targets, packageFolders, project: { frameworks } } = JSON.parse(read(assetsFile));
  const folders = Object.keys(packageFolders);
  const [framework] = Object.keys(frameworks);
  const packages = Object.entries(targets[framework])
    .filter(([, entry]) => entry.type === 'package' && Object.keys(entry.runtime ?? {}).some(file => file.endsWith('.dll')))
    .map(([id]) => id.split('/'));
  /** @type {{ name: string, version: string }[]} */
  const downloads = frameworks[framework].downloadDependencies ?? [];
  const runtimes = downloads
    .filter(({ name }) => /^Microsoft\.(NETCore|AspNetCore)\.App\.Runtime\./.test(name) && name.endsWith(platform))
    .map(({ name, version }) => [name, version.slice(1).split(',')[0]]);
  return [...packages, ...runtimes].map(([name, version]) => fromNuGet(folders, name, version));
}

/** Restores into a directory of its own, so that a build beside this one is not disturbed. */
function nuGetComponents() {
  const work = fs.mkdtempSync(path.join(os.tmpdir(), 'tenet-notices-'));
  try {
    const forPlatform = platform === 'any' ? [] : [`-p:RuntimeIdentifier=${platform}`];
    const options = ['-v', 'q', '--disable-build-servers', `-p:ArtifactsPath=${work}`, ...forPlatform];
    execFileSync('dotnet', ['restore', 'apps/native.proj', ...options], { cwd: root, stdio: 'inherit' });
    return ['tenet', 'tenetctl', 'tenetutl'].flatMap(program => restoredFor(path.join(work, 'obj', program, 'project.assets.json')));
  } finally {
    fs.rmSync(work, { recursive: true, force: true });
  }
}

/** @returns {Component[]} The libraries in the console's bundles. esbuild only makes them. */
function npmComponents() {
  const installed = install('build');
  return Object.entries(JSON.parse(read(path.join(project, 'package-lock.json'))).packages)
    .filter(([place, entry]) => place && !entry.dev && !place.includes('esbuild'))
    .map(([place, { version, license }]) => {
      const name = place.replace(/^.*node_modules\//, '');
      const texts = textsOf(path.join(installed, place), license);
      const copyright = /^Copyright .*/m.exec(texts[0])?.[0] ?? '';
      return { name, version, purl: `pkg:npm/${name.replace('@', '%40')}@${version}`, license, copyright, texts };
    });
}

/**
 * Many packages have the same text. It stands once, below all their names.
 * @param {Component[]} components
 */
function notices(components) {
  /** @type {Map<string, string[]>} */
  const namesByText = new Map();
  for (const { name, version, license, copyright, texts } of components) {
    for (const text of texts) namesByText.set(text, [...namesByText.get(text) ?? [], `${name} ${version} (${license}), ${copyright}`]);
  }

  const sections = [...namesByText].map(([text, names]) => `${'='.repeat(80)}\n${names.join('\n')}\n\n${text}\n`);
  return [
    `Tenet ${version} for ${platform} contains the following software of others.\n`,
    'The console has the names and numbers of Kubernetes\' fields. They are by the Kubernetes Authors, under the Apache License 2.0.\n',
    ...sections,
  ].join('\n');
}

/** @param {Component[]} components */
function billOfMaterials(components) {
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { 'type': 'application', 'bom-ref': 'tenet', 'name': 'tenet', version, 'licenses': [{ expression: 'Apache-2.0' }] } },
    components: components.map(({ name, version, purl, license, copyright }) => (
      { 'type': 'library', 'bom-ref': purl, name, version, purl, copyright, 'licenses': [{ expression: license }] })),
    dependencies: [{ ref: 'tenet', dependsOn: components.map(({ purl }) => purl) }],
  };
}

const byPurl = new Map([...nuGetComponents(), ...npmComponents()].map(component => [component.purl, component]));
const components = [...byPurl.values()].sort((one, other) => one.purl < other.purl ? -1 : 1);
fs.mkdirSync(output, { recursive: true });
fs.writeFileSync(path.join(output, 'THIRD-PARTY-NOTICES.txt'), notices(components));
fs.writeFileSync(path.join(output, 'sbom.cdx.json'), JSON.stringify(billOfMaterials(components), null, 2) + '\n');
