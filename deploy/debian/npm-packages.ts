/** Populates the `node_modules` of the Debian package and the npm package with the locked packages that the program needs, minus unused files. */
import { createHash } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { listPackageFolders } from './components.ts';
import { findRequiredPackages, type Lockfile, readLockfile } from './lockfile.ts';
import { ROOT, runTool } from './run-tool.ts';

const ADDON = join(ROOT, 'node/pki/hsm/addon.ts');
const NODE_PACKAGE = `node-linux-${process.arch}`;

/** Relative to `node_modules`. */
const UNUSED_FILES = [
  '.*', // npm's links to executables, and its metadata.
  '**/node_modules/.bin',
  `${NODE_PACKAGE}/{include,share}`,
  // Upstream development files.
  '**/.{eslintrc*,npmignore,git*}',
  '{@fastify/*,fastify,pino}/{test,integration,index.html}',
  // `readSlice` in node/formats/pdf/text/font-files.ts reads only two weights, in WOFF.
  '@fontsource/*/{*.css,scss}',
  '@fontsource/*/files/!(*-[47]00-*.woff)',
];
const OTHER_PLATFORMS = [
  `classic-level/prebuilds/!(linux-${process.arch})`,
  'classic-level/prebuilds/*/*.musl.node',
];

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

/** npm verifies each tarball against the hash in the lockfile. Install scripts are disabled. */
export function installNpmPackages(folder: string, ...args: string[]): void {
  const quietOptions = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];
  runTool(folder, 'npm', 'ci', '--omit=dev', '--ignore-scripts', ...quietOptions, ...args);
}

/** Copies the packages from a fresh install in `sources`, or from a cache when building the checkout itself. */
export function copyNpmPackages(sources: string, program: string): void {
  const from = sources === ROOT ? ensureCache() : join(sources, 'node_modules');
  runTool(ROOT, 'cp', '--archive', '--link', from, join(program, 'node_modules'));
  if (sources !== ROOT) compileAndPrune(sources, program);
}

function ensureCache(): string {
  const hash = createHash('sha256');
  const inputs = [
    join(ROOT, 'package-lock.json'),
    ADDON,
    import.meta.filename,
    join(import.meta.dirname, 'lockfile.ts'),
  ];
  for (const file of inputs) hash.update(readFileSync(file));
  const cache = join(ROOT, '.build/package-cache', hash.digest('hex').slice(0, 16));
  if (existsSync(cache)) return cache;
  mkdirSync(dirname(cache), { recursive: true });
  const scratch = mkdtempSync(`${cache}-`);
  try {
    mkdirSync(join(scratch, 'admin-ui'));
    for (const file of ['package.json', 'package-lock.json', 'admin-ui/package.json'])
      copyFileSync(join(ROOT, file), join(scratch, file));
    installNpmPackages(scratch, '--workspaces=false');
    compileAndPrune(ROOT, scratch);
    if (!existsSync(cache)) renameSync(join(scratch, 'node_modules'), cache); // A concurrent build may have finished first.
    return cache;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Compiles the PKCS#11 add-on as `sealgate hsm build` does, then removes unneeded files. */
function compileAndPrune(sources: string, program: string): void {
  const modules = join(program, 'node_modules');
  const lockfile = readLockfile(sources);
  if (lockfile['node_modules/pkcs11js']) {
    copyFileSync(ADDON, join(program, 'addon.mts')); // It resolves the package relative to its own location.
    const build = "(await import('./addon.mts')).buildAddon()";
    const file = join(modules, 'pkcs11js/build/Release/pkcs11.node');
    runTool(program, join(modules, NODE_PACKAGE, 'bin/node'), '--input-type=module', '--eval', build);
    runTool(program, 'strip', '--strip-unneeded', file);
    remove(join(program, 'addon.mts'));
  }
  pruneNpmPackages(lockfile, program, OTHER_PLATFORMS);
}

/** Removes the packages and files that the program does not use, and whatever matches `excluded`. */
export function pruneNpmPackages(lockfile: Lockfile, program: string, excluded: readonly string[]): void {
  const modules = join(program, 'node_modules');
  for (const path of globSync(excluded, { cwd: modules })) remove(join(modules, path));
  const needed = findRequiredPackages(lockfile, program);
  for (const folder of listPackageFolders(program)) if (!needed.has(folder)) remove(join(program, folder));
  for (const path of globSync(UNUSED_FILES, { cwd: modules })) remove(join(modules, path));
  for (const path of globSync(['@*', '**/node_modules'], { cwd: modules }))
    if (readdirSync(join(modules, path)).length === 0) rmdirSync(join(modules, path));
  const executables = ['-type', 'f', '-perm', '/111', '!', '-path', `./${NODE_PACKAGE}/bin/node`];
  runTool(modules, 'find', '.', ...executables, '-exec', 'chmod', 'a-x', '{}', '+');
}
