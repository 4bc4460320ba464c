/** `/usr/lib/sealgate/node_modules`: the packages of the lockfile that the program needs, without files that nothing reads. */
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
import { packageFolders } from './components.ts';
import { lockfileOf, neededPackages } from './lockfile.ts';
import { ROOT, runTool } from './run-tool.ts';

const ADDON = join(ROOT, 'node/pki/hsm/addon.ts');
const NODE = `node-linux-${process.arch}`;

/** Below `node_modules`. */
const LEFT_OUT = [
  '.*', // npm's links to programs, and its notes.
  '**/node_modules/.bin',
  `${NODE}/{include,share}`,
  // Of their makers' workshops.
  '**/.{eslintrc*,npmignore,git*}',
  '{@fastify/*,fastify,pino}/{test,integration,index.html}',
  // For other machines.
  `classic-level/prebuilds/!(linux-${process.arch})`,
  'classic-level/prebuilds/*/*.musl.node',
  // `readSlice` in node/formats/pdf/text/typeface.ts reads two weights, as WOFF.
  '@fontsource/*/{*.css,scss}',
  '@fontsource/*/files/!(*-[47]00-*.woff)',
];

/** npm checks each archive against the hash in the lockfile. No script of a package runs. */
export function installNpmPackages(folder: string, ...words: string[]): void {
  const quietly = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];
  runTool(folder, 'npm', 'ci', '--omit=dev', '--ignore-scripts', ...quietly, ...words);
}

/** From `sources`, where they were just installed; for the checkout itself from a cache. */
export function putNpmPackages(sources: string, program: string): void {
  const from = sources === ROOT ? cached() : join(sources, 'node_modules');
  runTool(ROOT, 'cp', '--archive', '--link', from, join(program, 'node_modules'));
  if (sources !== ROOT) finish(sources, program);
}

function cached(): string {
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
    finish(ROOT, scratch);
    if (!existsSync(cache)) renameSync(join(scratch, 'node_modules'), cache); // Another build may have been faster.
    return cache;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Compiles the add-on for PKCS#11 as `sealgate hsm build` does, then takes away what is not needed. */
function finish(sources: string, program: string): void {
  const modules = join(program, 'node_modules');
  const remove = (path: string): void => rmSync(path, { recursive: true, force: true });
  const lockfile = lockfileOf(sources);
  if (lockfile['node_modules/pkcs11js']) {
    copyFileSync(ADDON, join(program, 'addon.mts')); // It finds the package from its own place.
    const build = "(await import('./addon.mts')).buildAddon()";
    const file = join(modules, 'pkcs11js/build/Release/pkcs11.node');
    runTool(program, join(modules, NODE, 'bin/node'), '--input-type=module', '--eval', build);
    runTool(program, 'strip', '--strip-unneeded', file);
    remove(join(program, 'addon.mts'));
  }
  const needed = neededPackages(lockfile, program);
  for (const folder of packageFolders(program)) if (!needed.has(folder)) remove(join(program, folder));
  for (const path of globSync(LEFT_OUT, { cwd: modules })) remove(join(modules, path));
  for (const path of globSync(['@*', '**/node_modules'], { cwd: modules }))
    if (readdirSync(join(modules, path)).length === 0) rmdirSync(join(modules, path));
  runTool(
    modules,
    'find',
    '.',
    '-type',
    'f',
    '-perm',
    '/111',
    '!',
    '-path',
    `./${NODE}/bin/node`,
    '-exec',
    'chmod',
    'a-x',
    '{}',
    '+',
  );
}
