/**
 * The package `pkcs11js`, which speaks to PKCS#11 modules: it comes as C++ and is compiled on the machine that has a module.
 *
 * By the compiler itself: no Python, no make, no headers from the Internet, as node-gyp would want. What it uses of Node is
 * Node-API, the same in every version, so a newer Node does not ask for it again.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

const SOURCES = ['dl.cpp', 'common.cpp', 'main.cpp'];
const BUILD_MS_MAX = 300_000;

/** Why the package cannot be used, and what to do; the text is for the administrator. */
export class AddonError extends Error {}

const require = createRequire(import.meta.url);

function packageFolder(): string {
  try {
    return dirname(require.resolve('pkcs11js/package.json'));
  } catch {
    throw new AddonError(
      'the package pkcs11js is not installed: install Sealgate again with `npm install --ignore-scripts`',
    );
  }
}

const builtFile = (folder: string): string => join(folder, 'build/Release/pkcs11.node');

/** Compiles it when it is not there yet, as after an update. Throws AddonError when that is not possible. */
export function ensureAddon(): void {
  if (!existsSync(builtFile(packageFolder()))) buildAddon();
}

/** Throws AddonError with this text when nobody has compiled it yet. */
export function requireAddon(problem: string): void {
  if (!existsSync(builtFile(packageFolder()))) throw new AddonError(problem);
}

/** Compiles it, also when it is there. Throws AddonError with the compiler's first words. */
export function buildAddon(): string {
  const folder = packageFolder();
  const headers = join(dirname(dirname(process.execPath)), 'include/node');
  if (!existsSync(join(headers, 'node_api.h')))
    throw new AddonError(`the Node.js headers are missing: ${headers}/node_api.h not found`);
  const file = builtFile(folder);
  const draft = `${file}.${process.pid}`;
  try {
    mkdirSync(dirname(file), { recursive: true });
  } catch (error) {
    throw new AddonError(
      `pkcs11js has to be compiled, but this user has no write permission (${(error as Error).message}): run \`sealgate hsm build\` as the owner of the installed files`,
    );
  }
  const options = ['-shared', '-fPIC', '-O2', '-std=c++17', '-w'];
  const defines = [
    '-DNODE_GYP_MODULE_NAME=pkcs11',
    '-DBUILDING_NODE_EXTENSION',
    '-DNAPI_DISABLE_CPP_EXCEPTIONS',
  ];
  const includes = ['-I', join(folder, 'includes'), '-I', headers];
  const sources = SOURCES.map((name) => join(folder, 'src', name));
  const run = spawnSync('c++', [...options, ...defines, ...includes, ...sources, '-o', draft, '-ldl'], {
    encoding: 'utf8',
    timeout: BUILD_MS_MAX,
  });
  if (run.error)
    throw new AddonError(
      `pkcs11js has to be compiled, but no C++ compiler was found (${run.error.message}): install one (Debian: apt-get install g++), then run \`sealgate hsm build\``,
    );
  if (run.status !== 0) throw new AddonError(`the compiler failed: ${run.stderr.split('\n')[0]}`);
  renameSync(draft, file);
  return file;
}
