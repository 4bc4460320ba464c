/**
 * Prepares what Sealgate needs in order to run: the locked packages, Node 24 and the built admin UI.
 *
 * Runs on any Node ≥ 18. Each step runs only if its inputs have changed (see the stamps in `.build/`), so later starts
 * take milliseconds.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { node24, ROOT } from './node24.mjs';

const STAMPS = join(ROOT, '.build');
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

function stampMatches(name, value) {
  const file = join(STAMPS, name);
  return existsSync(file) && readFileSync(file, 'utf8') === value;
}

/**
 * Runs a step and writes its stamp, under a lock: after an upgrade, units that start together would otherwise all run
 * it in the same folder. A process that had to wait finds the stamp and the output file, and skips the step.
 */
const RUN_ONCE_SCRIPT = `stamp=$0 value=$1 output=$2; shift 2
[ -e "$output" ] && [ "$(cat "$stamp" 2>/dev/null)" = "$value" ] && exit
: >"$stamp"; "$@" && printf %s "$value" >"$stamp"`;

function runOnce(name, value, output, [command, ...args], description) {
  mkdirSync(STAMPS, { recursive: true });
  const once = [
    join(STAMPS, 'lock'),
    'sh',
    '-c',
    RUN_ONCE_SCRIPT,
    join(STAMPS, name),
    value,
    output,
    command,
    ...args,
  ];
  // Standard output belongs to the command that follows, which may print JSON.
  const result = spawnSync('flock', once, { cwd: ROOT, stdio: ['ignore', 2, 2] });
  if (result.status !== 0) {
    console.error(`${description} failed (${result.error?.message ?? `exit code ${result.status}`})`);
    process.exit(1);
  }
}

/**
 * Installs the locked packages. `withTools` adds those needed only for tests and checks. Once installed, the tools are
 * kept, since a developer may run any command after a pull.
 */
export function ensureInstalled({ withTools: wantsTools }) {
  const lock = hashPaths(['package-lock.json', 'package.json', 'admin-ui/package.json']);
  const withTools = wantsTools || existsSync(join(STAMPS, 'installed-all'));
  const stamp = withTools ? 'installed-all' : 'installed';
  if (existsSync(join(ROOT, 'node_modules')) && stampMatches(stamp, lock)) return;
  console.error(withTools ? 'Installing packages and test tools …' : 'Installing packages …');
  // npm checks "engines" against the Node that runs npm, but the product runs on the Node 24 installed here.
  const install = ['npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  runOnce(stamp, lock, 'node_modules', withTools ? install : [...install, '--omit=dev'], 'npm ci');
}

/** Builds the admin UI, which includes the manual, if its sources have changed. */
export function ensureAdminUiBuilt() {
  const ui = ['index.html', 'package.json', 'vite.config.ts', 'plugins', 'src', 'public'].map((p) =>
    join('admin-ui', p),
  );
  const manual = ['docs', ...readdirSync(ROOT).filter((name) => name.endsWith('.md'))];
  const sources = hashPaths([...ui, ...manual, 'locales', 'package-lock.json']);
  if (existsSync(join(ROOT, 'admin-ui/dist/index.html')) && stampMatches('page', sources)) return;
  console.error('Building the admin UI …');
  const build = [node24(), 'node_modules/vite/bin/vite.js', 'build', 'admin-ui', '--logLevel', 'warn'];
  runOnce('page', sources, 'admin-ui/dist/index.html', build, 'The admin UI build');
}

/** Bundles the program into `dist/` if its sources have changed. */
export function ensureProgramBuilt() {
  const sources = hashPaths([...SOURCES, 'deploy/build.mjs', 'package-lock.json']);
  if (existsSync(join(ROOT, 'dist/main.js')) && stampMatches('program', sources)) return;
  runOnce('program', sources, 'dist/main.js', [node24(), 'deploy/build.mjs'], 'The program build');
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
  const cache = join(STAMPS, 'compile-cache');
  return [ROOT, STAMPS, cache].every(isPrivateFolder) ? cache : undefined;
}
