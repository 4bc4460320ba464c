/**
 * Prepares what Sealgate needs in order to run: the locked packages, Node 24 and the built admin UI.
 *
 * Runs on any Node ≥ 18. Packages are installed only if they differ from the lockfile, and a build runs only if its
 * inputs have changed (see the stamps in `.build/`), so later starts take milliseconds.
 */
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUILD_FOLDER, runOnce } from './build-lock.mjs';
import { installPackages } from './install-packages.mjs';
import { findWrongPackages, hasTools } from './installed-packages.mjs';
import { environmentWith, fail, findNode24, node24, ROOT } from './node24.mjs';

const SOURCES = ['node', 'domain', 'consensus', 'projections', 'locales'];

function hashPaths(paths) {
  const hash = createHash('sha256');
  const visit = (path) => {
    const full = join(ROOT, path);
    if (!existsSync(full)) return;
    try {
      hash.update(`${path}\0`).update(readFileSync(full));
    } catch (error) {
      if (error.code !== 'EISDIR') throw error;
      for (const name of readdirSync(full).sort()) visit(join(path, name));
    }
  };
  for (const path of paths) visit(path);
  return hash.digest('hex');
}

/**
 * Installs the locked packages. `withTools` adds those needed only for tests and checks. Once installed, the tools are
 * kept, since a developer may run any command after a pull.
 */
export function ensureInstalled({ withTools: wantsTools }) {
  const withTools = wantsTools || hasTools();
  const isInstalled = () => findWrongPackages({ withTools }).length === 0 && findNode24() !== undefined;
  runOnce(isInstalled, (run) => {
    installPackages(run, { withTools });
    const missing = findWrongPackages({ withTools });
    if (missing.length > 0)
      fail(`npm did not install ${missing.join(', ')}. Check its access to the registry, and try again.`);
  });
}

/** Runs a script on Node 24, unless `output` exists and the stamp has the hash of the current `sources`. */
function ensureBuilt({ stamp, sources, output, script, announcement, description }) {
  const file = join(BUILD_FOLDER, stamp);
  const hash = hashPaths(sources);
  const isBuilt = () =>
    existsSync(join(ROOT, output)) && existsSync(file) && readFileSync(file, 'utf8') === hash;
  runOnce(isBuilt, (run) => {
    if (announcement) console.error(announcement);
    const node = node24();
    rmSync(file, { force: true });
    run(description, [node, ...script], { env: environmentWith(node) });
    writeFileSync(file, hash);
  });
}

/** Builds the admin UI, which includes the manual, if its sources have changed. */
export function ensureAdminUiBuilt() {
  const ui = ['index.html', 'package.json', 'vite.config.ts', 'plugins', 'src', 'public'].map((p) =>
    join('admin-ui', p),
  );
  const manual = ['docs', ...readdirSync(ROOT).filter((name) => name.endsWith('.md'))];
  ensureBuilt({
    stamp: 'page',
    sources: [...ui, ...manual, 'locales', 'package-lock.json'],
    output: 'admin-ui/dist/index.html',
    script: ['node_modules/vite/bin/vite.js', 'build', 'admin-ui', '--logLevel', 'warn'],
    announcement: 'Building the admin UI …',
    description: 'The admin UI build',
  });
}

/** Bundles the program into `dist/` if its sources have changed. */
export function ensureProgramBuilt() {
  ensureBuilt({
    stamp: 'program',
    sources: [...SOURCES, 'deploy/build.mjs', 'package-lock.json'],
    output: 'dist/main.js',
    script: ['deploy/build.mjs'],
    description: 'The program build',
  });
}

/**
 * Whether the folder is absent, or belongs to this user and is closed to others. A symbolic link never is. Users other
 * than root often have a group of their own, which may write.
 */
function isPrivateFolder(folder) {
  try {
    const { uid, mode } = lstatSync(folder);
    return uid === process.getuid() && (mode & (uid === 0 ? 0o022 : 0o002)) === 0;
  } catch (error) {
    return error.code === 'ENOENT';
  }
}

/**
 * Node's compile cache, which saves loading the TypeScript compiler. Node checks each entry against its source file, so
 * an edit takes effect at once. Whoever can write the cache can run code as this user, so there is none unless the
 * checkout and the cache are the user's own. The supervisor's child processes have their own caches, or none
 * (node/host/supervisor/process-memory.ts).
 */
export function compileCache() {
  const cache = join(BUILD_FOLDER, 'compile-cache');
  return [ROOT, BUILD_FOLDER, cache].every(isPrivateFolder) ? cache : undefined;
}
