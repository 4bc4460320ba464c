/** `/usr/lib/sealgate`: the program, and the exact npm packages of its lockfile. */
import { createHash } from 'node:crypto';
import {
  copyFileSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT, runTool } from './run-tool.ts';

const NPM_CI = ['ci', '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
const MANIFESTS = ['package.json', 'package-lock.json', 'admin-ui/package.json'];
/** Headers of Node; the compiler, which is a peer of a package. */
const LEFT_OUT = ['node-linux-*/{include,share}', 'typescript'];

/** The checkout's program as it is built: what npm would install, without npm's launcher. */
export function putBuiltProgram(program: string): void {
  runTool(ROOT, process.execPath, 'deploy/package.mjs');
  const { files } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { files: string[] };
  const wanted = [...files.filter((path) => !path.startsWith('deploy/')), 'package.json', 'LICENSE'];
  for (const path of globSync(wanted, { cwd: ROOT }))
    cpSync(join(ROOT, path), join(program, path), { recursive: true });
}

/** The program of an earlier commit, from `sources`. It runs as TypeScript, as it did in its checkouts; only the page is built. */
export function putEarlierProgram(sources: string, program: string): void {
  runTool(sources, 'npm', ...NPM_CI, '--omit=dev');
  const vite = pathToFileURL(join(sources, 'node_modules/vite/dist/node/index.js'));
  const settings = { root: 'admin-ui', logLevel: 'warn', build: { license: { fileName: 'licenses.md' } } };
  const build = `await (await import(${JSON.stringify(vite)})).build(${JSON.stringify(settings)})`;
  runTool(sources, process.execPath, '--input-type=module', '--eval', build);
  const folders = ['node', 'domain', 'consensus', 'projections', 'admin-ui/dist'];
  for (const path of [...folders, 'package.json', 'LICENSE', 'CHANGELOG.md'])
    cpSync(join(sources, path), join(program, path), { recursive: true });
}

/** With `cached` they are installed once for each lockfile, and linked from there. */
export function putPackages(sources: string, program: string, cached: boolean): void {
  const scratch = mkdtempSync(join(ROOT, '.build/modules-'));
  try {
    const target = join(program, 'node_modules');
    if (!cached) {
      renameSync(install(sources, scratch), target);
      return;
    }
    const hash = createHash('sha256');
    for (const file of [join(sources, 'package-lock.json'), import.meta.filename])
      hash.update(readFileSync(file));
    const cache = join(ROOT, '.build/package-cache', hash.digest('hex').slice(0, 16));
    mkdirSync(dirname(cache), { recursive: true });
    if (!existsSync(cache)) {
      const installed = install(sources, scratch);
      if (!existsSync(cache)) renameSync(installed, cache); // Another build may have been faster.
    }
    runTool(ROOT, 'cp', '--archive', '--link', cache, target);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function install(sources: string, folder: string): string {
  mkdirSync(join(folder, 'admin-ui'));
  for (const file of MANIFESTS) copyFileSync(join(sources, file), join(folder, file));
  runTool(folder, 'npm', ...NPM_CI, '--omit=dev', '--workspaces=false');
  const modules = join(folder, 'node_modules');
  if (existsSync(join(modules, 'pkcs11js'))) {
    copyFileSync(join(ROOT, 'node/hsm/addon.ts'), join(folder, 'addon.ts'));
    const node = join(modules, `node-linux-${process.arch}/bin/node`);
    runTool(folder, node, '--input-type=module', '--eval', "(await import('./addon.ts')).buildAddon()");
  }
  for (const path of globSync(LEFT_OUT, { cwd: modules })) rmSync(join(modules, path), { recursive: true });
  return modules;
}

/** `node/process/version.ts` reads it there. */
export function putVersion(program: string, debianVersion: string): void {
  const file = join(program, 'package.json');
  const manifest = JSON.parse(readFileSync(file, 'utf8')) as object;
  writeFileSync(file, `${JSON.stringify({ ...manifest, debianVersion }, null, 2)}\n`);
}
