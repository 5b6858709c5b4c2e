// Bundles each file of src/Tenet.Console/Bundles with the npm packages that it imports. The build of Tenet.Console runs this.
//   usage: node eng/bundle-console.mjs DIRECTORY
// Exit status: 0 done, 65 a fault in the sources, and any other if this machine cannot get or run the packages.
import fs from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { install, project } from './npm-packages.mjs';

const faultInSources = 65;

/**
 * A comment with the licence of each package in a bundle.
 * @param {string[]} inputs
 */
function licencesOf(inputs) {
  const packages = new Set(inputs.flatMap(input => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? []));
  const texts = [...packages].sort().map(relative => {
    const directory = path.resolve(project, relative);
    const { name, version } = JSON.parse(fs.readFileSync(path.join(directory, 'package.json'), 'utf8'));
    const licence = fs.readdirSync(directory).find(file => /^licen[cs]e/i.test(file));
    if (!licence) throw new Error(`The package ${name} has no licence file.`);
    return `${name} ${version}\n\n${fs.readFileSync(path.join(directory, licence), 'utf8').trim()}`;
  });
  return `/*! This file contains these packages.\n\n${texts.join('\n\n----\n\n').replaceAll('*/', '* /')}\n*/\n`;
}

/**
 * @param {string} packages
 * @param {string} output
 */
async function bundle(packages, output) {
  /** @type {typeof import('esbuild')} */
  const esbuild = createRequire(path.join(packages, 'package.json'))('esbuild');
  const sources = path.join(project, 'Bundles');
  fs.mkdirSync(output, { recursive: true });
  for (const name of fs.readdirSync(sources).filter(file => file.endsWith('.js'))) {
    const { outputFiles, metafile } = await esbuild.build({
      entryPoints: [path.join(sources, name)],
      absWorkingDir: project,
      nodePaths: [path.join(packages, 'node_modules')],
      loader: { '.css': 'text' },
      format: 'esm',
      target: 'es2022',
      bundle: true,
      minify: true,
      metafile: true,
      write: false,
    });
    // A build beside this one never reads half a file.
    const draft = path.join(output, `${name}.${process.pid}`);
    fs.writeFileSync(draft, licencesOf(Object.keys(metafile.inputs)) + outputFiles[0].text);
    fs.renameSync(draft, path.join(output, name));
  }
}

/**
 * @param {number} status
 * @returns {(failure: Error) => never}
 */
const exitWith = status => failure => {
  console.error(failure.message);
  process.exit(status);
};

const packages = await Promise.resolve().then(() => install('build')).catch(exitWith(1));
await bundle(packages, path.resolve(process.argv[2])).catch(exitWith(faultInSources));
