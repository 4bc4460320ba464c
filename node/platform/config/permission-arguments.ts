/**
 * Builds the Node.js permission options that confine a process to the files it needs. The code, `package.json`, the
 * settings and the `levels` folder are always readable. Add-ons, worker threads, child processes and the inspector stay
 * forbidden.
 *
 * Folders are created here, because the process could not create them, and because Node.js extends a permission to a
 * folder's contents only if the folder exists.
 *
 * The permission model forbids every form of fsync. Write with O_DSYNC, or use node/platform/files/delegated-sync.ts.
 */

import { mkdirSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { dataLayout } from './layout.ts';
import type { Settings } from './settings.ts';
import { SETTINGS_FILE } from './settings-path.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
/** Never the whole root, which may contain the demo's data folder. */
const CODE_PATHS = ['package.json', 'dist/*', 'node/*', 'domain/*', 'locales/*', 'node_modules/*'].map(
  (path) => `${ROOT}${path}`,
);
/** When Sealgate is installed with npm, its dependencies are next to it. */
const PARENT = dirname(ROOT);
const PACKAGE_PATHS = basename(PARENT) === 'node_modules' ? [`${PARENT}/*`] : [];
/** Node.js 26 requires this for every socket, including Unix sockets. Node.js 24 allows them all, and rejects the option. */
const NETWORK_ARGUMENTS = process.allowedNodeEnvironmentFlags.has('--allow-net') ? ['--allow-net'] : [];

export interface FileAccess {
  /** Files that it reads. A trailing `*` is a wildcard, and undefined entries are skipped. */
  readonly read: readonly (string | undefined)[];
  /** Files that it reads and writes, with the same wildcard. */
  readonly write: readonly string[];
  /** Folders in which it lists, reads and writes files. */
  readonly folders: readonly string[];
  /** Folders that must exist, but that it may not list. */
  readonly mustExist: readonly string[];
}

/** For a process that may read nothing but the program, and needs no sockets. */
export const sandboxNodeFlags = (): string[] => [
  '--permission',
  ...[...CODE_PATHS, ...PACKAGE_PATHS].map((path) => `--allow-fs-read=${path}`),
];

export function permissionArguments(settings: Settings, access: FileAccess): string[] {
  for (const folder of [...access.folders, ...access.mustExist]) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
  }
  const writable = [...access.write, ...access.folders.flatMap((folder) => [folder, `${folder}/*`])];
  const readable = [
    settings.file ?? resolve(SETTINGS_FILE),
    `${dataLayout(settings.data).levels}/*`,
    ...access.read.filter((path) => path !== undefined),
    ...writable,
  ];
  return [
    ...sandboxNodeFlags(),
    ...NETWORK_ARGUMENTS,
    ...readable.map((path) => `--allow-fs-read=${path}`),
    ...writable.map((path) => `--allow-fs-write=${path}`),
  ];
}
