// Installs the npm packages that src/Tenet.Console pins into artifacts/npm. Run as a program, it installs those of the lint too, and prints the directory.
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(import.meta.url);
const root = path.join(script, '../..');
export const project = path.join(root, 'src/Tenet.Console');

/**
 * The directory that has the packages' node_modules. It is named by the lock file and appears whole, so builds can run at the same time.
 * @param {'build' | 'lint'} purpose
 */
export function install(purpose) {
  const manifests = ['package.json', 'package-lock.json'];
  const hash = createHash('sha256');
  for (const name of manifests) hash.update(fs.readFileSync(path.join(project, name)));
  const directory = path.join(root, 'artifacts/npm', `${purpose}-${process.platform}-${process.arch}-${hash.digest('hex').slice(0, 12)}`);
  if (fs.existsSync(directory)) return directory;

  fs.mkdirSync(path.dirname(directory), { recursive: true });
  const draft = fs.mkdtempSync(directory + '.');
  try {
    for (const name of manifests) fs.copyFileSync(path.join(project, name), path.join(draft, name));
    // A machine without a network must not wait long.
    const options = '--ignore-scripts --prefer-offline --no-audit --no-fund --no-update-notifier --loglevel=error --fetch-retries=1 '
      + '--fetch-retry-mintimeout=1000 --fetch-timeout=30000 --include=optional';
    execSync(`npm ci ${options} ${purpose === 'lint' ? '--include=dev' : '--omit=dev'}`, { cwd: draft, stdio: 'pipe', timeout: 300_000 });
    // npm goes on if it cannot fetch an optional package, and the programs of esbuild and tsc are such packages.
    execSync(`npm exec --offline --no -- ${purpose === 'lint' ? 'tsc' : 'esbuild'} --version`, { cwd: draft, stdio: 'pipe' });
    fs.renameSync(draft, directory);
  } catch (failure) {
    // Another build may have been faster.
    if (!fs.existsSync(directory)) throw failure;
  } finally {
    fs.rmSync(draft, { recursive: true, force: true });
  }

  return directory;
}

if (fs.realpathSync(process.argv[1]) === script) console.log(install('lint'));
