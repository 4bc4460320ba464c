/**
 * What must be in place before anything of Sealgate runs: the packages of the lockfile, Node 24, the built page.
 *
 * Runs on any Node ≥ 18. Everything is done only when its inputs changed since the last time (stamps in `.build/`),
 * so that a second start costs milliseconds.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { node24, ROOT } from './node24.mjs';

const STAMPS = join(ROOT, '.build');
const SOURCES = ['node', 'domain', 'consensus', 'projections', 'locales'];

function hashOf(paths) {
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

function stampIs(name, value) {
  const file = join(STAMPS, name);
  return existsSync(file) && readFileSync(file, 'utf8') === value;
}

/**
 * Does it and writes the stamp, one after the other: units of one gateway that start together after an upgrade would all do it in
 * the same folder. Who has waited finds the stamp, and what was `made`.
 */
const ONCE = `stamp=$0 value=$1 made=$2; shift 2
[ -e "$made" ] && [ "$(cat "$stamp" 2>/dev/null)" = "$value" ] && exit
: >"$stamp"; "$@" && printf %s "$value" >"$stamp"`;

function runOnce(name, value, made, [command, ...args], what) {
  mkdirSync(STAMPS, { recursive: true });
  const once = [join(STAMPS, 'lock'), 'sh', '-c', ONCE, join(STAMPS, name), value, made, command, ...args];
  const result = spawnSync('flock', once, { cwd: ROOT, stdio: ['ignore', 'inherit', 'inherit'] });
  if (result.status !== 0) {
    console.error(`${what} failed (${result.error?.message ?? `exit code ${result.status}`})`);
    process.exit(1);
  }
}

/**
 * Installs the packages of the lockfile; `withTools` adds what only tests and checks need. Where these are, they stay: after a
 * pull a developer's next command may be any.
 */
export function ensureInstalled({ withTools: wantsTools }) {
  const lock = hashOf(['package-lock.json', 'package.json', 'admin-ui/package.json']);
  const withTools = wantsTools || existsSync(join(STAMPS, 'installed-all'));
  const wanted = withTools ? 'installed-all' : 'installed';
  if (existsSync(join(ROOT, 'node_modules')) && stampIs(wanted, lock)) return;
  console.error(withTools ? 'Installing packages and test tools …' : 'Installing packages …');
  // npm judges "engines" by the Node that starts it; what runs the product is the Node 24 installed here.
  const install = ['npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  runOnce(wanted, lock, 'node_modules', withTools ? install : [...install, '--omit=dev'], 'npm ci');
}

/** Builds the admin page when its sources changed. */
export function ensurePageBuilt() {
  const ui = ['index.html', 'package.json', 'vite.config.ts', 'src', 'public'].map((p) =>
    join('admin-ui', p),
  );
  const sources = hashOf([...ui, 'locales', 'package-lock.json']);
  if (existsSync(join(ROOT, 'admin-ui/dist/index.html')) && stampIs('page', sources)) return;
  console.error('Building the admin page …');
  const build = [node24(), 'node_modules/vite/bin/vite.js', 'build', 'admin-ui', '--logLevel', 'warn'];
  runOnce('page', sources, 'admin-ui/dist/index.html', build, 'The build of the page');
}

/** Builds `dist/`, the program as JavaScript, when its sources changed. */
export function ensureProgramBuilt() {
  const sources = hashOf([...SOURCES, 'deploy/build.mjs', 'package-lock.json']);
  if (existsSync(join(ROOT, 'dist/main.js')) && stampIs('program', sources)) return;
  runOnce('program', sources, 'dist/main.js', [node24(), 'deploy/build.mjs'], 'The build of the program');
}

/**
 * Of the supervisor: what Node made of its sources is kept, so that it need not have the compiler of TypeScript in memory.
 * Its processes have caches of their own, or none (node/host/supervisor/supervised-process.ts).
 */
export function supervisorEnvironment() {
  return {
    ...process.env,
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? join(STAMPS, 'compile-cache'),
  };
}
