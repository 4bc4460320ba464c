/**
 * Installs the lockfile's packages, with npm running on Node.js 24 so that it skips none for its `engines`. An older
 * Node.js first fetches the bundled runtime alone.
 */
import { cpSync, existsSync, mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { BUILD_FOLDER } from './build-lock.mjs';
import { detectLibc, INSTALLATION_RECORD, readLockedPackages } from './installed-packages.mjs';
import { canRun, environmentWith, fail, IS_NODE_24, NO_RUNTIME, ROOT, RUNTIME_PACKAGE } from './node24.mjs';

const RUNTIME = `node_modules/${RUNTIME_PACKAGE}`;
const RUNTIME_FOLDER = join(BUILD_FOLDER, 'runtime');
const NPM_CI = [
  'ci',
  '--ignore-scripts',
  '--include=optional',
  '--no-audit',
  '--no-fund',
  '--no-update-notifier',
  '--loglevel=error',
  // An npm command that runs the `prepare` script passes its own options down in the environment.
  '--no-global',
  '--no-dry-run',
  '--no-package-lock-only',
];

/** Usually npm's script, but a version manager may have put a program of its own there. */
function findNpm() {
  const candidates = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, 'npm'));
  const npm = candidates.find((path) => existsSync(path));
  return npm ? realpathSync(npm) : fail('Sealgate needs npm to install its packages.');
}

/** Installs a project with the runtime's entry as its whole lockfile, so that npm verifies the hash. */
function fetchRuntime(run, npm) {
  const { version, resolved, integrity } = readLockedPackages()[RUNTIME];
  const manifest = { dependencies: { [RUNTIME_PACKAGE]: version } };
  const lockfile = {
    lockfileVersion: 3,
    packages: { '': manifest, [RUNTIME]: { version, resolved, integrity } },
  };
  mkdirSync(RUNTIME_FOLDER, { recursive: true });
  writeFileSync(join(RUNTIME_FOLDER, 'package.json'), JSON.stringify(manifest));
  writeFileSync(join(RUNTIME_FOLDER, 'package-lock.json'), JSON.stringify(lockfile));
  if (existsSync(join(ROOT, '.npmrc'))) cpSync(join(ROOT, '.npmrc'), join(RUNTIME_FOLDER, '.npmrc'));
  run('The download of Node.js 24', [npm, ...NPM_CI], { cwd: RUNTIME_FOLDER });
  const node = join(RUNTIME_FOLDER, RUNTIME, 'bin/node');
  return canRun(node) ? node : fail(NO_RUNTIME);
}

/** `run` comes from `runOnce`. */
export function installPackages(run, { withTools }) {
  const npm = findNpm();
  if (!IS_NODE_24 && (!(RUNTIME in readLockedPackages()) || detectLibc() === 'musl')) fail(NO_RUNTIME);
  console.error(withTools ? 'Installing packages and test tools …' : 'Installing packages …');
  const node = IS_NODE_24 ? process.execPath : fetchRuntime(run, npm);
  // A distribution's Node.js trusts the system's CAs, and a company's registry or proxy may depend on that. npm 9 calls
  // functions that Node.js 24 has deprecated.
  const command = npm.endsWith('.js') ? [node, '--use-system-ca', '--no-deprecation', npm] : [npm];
  rmSync(INSTALLATION_RECORD, { force: true }); // npm may be interrupted while it removes the old packages.
  run('npm ci', [...command, ...NPM_CI, withTools ? '--include=dev' : '--omit=dev'], {
    env: environmentWith(node),
  });
  rmSync(RUNTIME_FOLDER, { recursive: true, force: true });
}
