/**
 * Builds the native part of `pkcs11js`, which is shipped as C++ and compiled on hosts that have a PKCS#11 module.
 *
 * The compiler is invoked directly, because node-gyp would need Python, make and headers from the internet. The addon
 * uses only the stable Node-API, so a Node upgrade needs no rebuild.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

const SOURCES = ['dl.cpp', 'common.cpp', 'main.cpp'];
const COMPILER_OPTIONS = ['-shared', '-fPIC', '-O2', '-std=c++17', '-w'];
const DEFINES = [
  '-DNODE_GYP_MODULE_NAME=pkcs11',
  '-DBUILDING_NODE_EXTENSION',
  '-DNAPI_DISABLE_CPP_EXCEPTIONS',
];
const BUILD_MS_MAX = 300_000;

/** Tells the administrator why the package cannot be used and what to do. */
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

const addonPath = (folder: string): string => join(folder, 'build/Release/pkcs11.node');

/** Compiles the addon if it is missing, as after an update. Throws AddonError on failure. */
export function ensureAddon(): void {
  if (!existsSync(addonPath(packageFolder()))) buildAddon();
}

/** Throws AddonError with this message if the addon has not been compiled. */
export function requireAddon(problem: string): void {
  if (!existsSync(addonPath(packageFolder()))) throw new AddonError(problem);
}

/** Compiles the addon unconditionally. Throws AddonError with the first line of the compiler's output. */
export function buildAddon(): string {
  const folder = packageFolder();
  const headers = join(dirname(dirname(process.execPath)), 'include/node');
  if (!existsSync(join(headers, 'node_api.h')))
    throw new AddonError(`the Node.js headers are missing: ${headers}/node_api.h not found`);
  const file = addonPath(folder);
  const tempFile = `${file}.${process.pid}`;
  try {
    mkdirSync(dirname(file), { recursive: true });
  } catch (error) {
    throw new AddonError(
      `pkcs11js has to be compiled, but this user has no write permission (${(error as Error).message}): run \`sealgate hsm build\` as the owner of the installed files`,
    );
  }
  compile({ folder, headers, output: tempFile });
  renameSync(tempFile, file);
  return file;
}

function compile({ folder, headers, output }: Record<'folder' | 'headers' | 'output', string>): void {
  const includes = ['-I', join(folder, 'includes'), '-I', headers];
  const sources = SOURCES.map((name) => join(folder, 'src', name));
  const args = [...COMPILER_OPTIONS, ...DEFINES, ...includes, ...sources, '-o', output, '-ldl'];
  const result = spawnSync('c++', args, { encoding: 'utf8', timeout: BUILD_MS_MAX });
  if (result.error)
    throw new AddonError(
      `pkcs11js has to be compiled, but no C++ compiler was found (${result.error.message}): install one (Debian: apt-get install g++), then run \`sealgate hsm build\``,
    );
  if (result.status !== 0) throw new AddonError(`the compiler failed: ${result.stderr.split('\n')[0]}`);
}
