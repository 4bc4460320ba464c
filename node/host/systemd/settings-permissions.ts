/**
 * Sets the permissions of the configuration folder. Runs as root while the gateway is stopped.
 *
 * Every process reads `sealgate.yaml`, `web` replaces it, and the supervisor rolls it back. A file in this folder that
 * the settings refer to becomes readable by the processes that need it. Files elsewhere are never touched, because
 * `web` controls the settings.
 */
import { chmodSync, chownSync, existsSync, lstatSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { listPaths, type NamedPath } from '#node/platform/config/settings-files.ts';
import type { SystemUsers } from './acl-text.ts';
import { ALL_PROCESSES, type Principal, TLS_SERVERS } from './rights-table.ts';
import { setfacl } from './setfacl.ts';

/**
 * New files get the group of `web`, which includes the supervisor. Not sticky: with `fs.protected_regular`, neither the
 * supervisor nor root's editor could then write a file owned by `web` (proc(5)).
 */
const FOLDER_MODE = 0o2770;
/** "Others" are limited to those who may enter the folder. */
const SETTINGS_MODE = 0o664;
const OWNER_WRITE_BIT = 0o200;

/** By top-level settings key. */
const READERS: Readonly<Record<string, readonly Principal[]>> = {
  hsm: ['hsm'],
  statusKeyFile: ['keys', 'backup'],
  cluster: ['ledger', 'backup'],
  validate: ['validate'],
  scan: ['fetch', 'web', 'backup'],
  logs: ['start', 'web', 'backup'],
  extensions: ['start', 'protect', 'web', 'backup'],
  send: ['send', 'web', 'backup'],
  fetch: ['fetch', 'send', 'web', 'backup'],
  // `web` validates these files before it changes the settings.
  ...Object.fromEntries(TLS_SERVERS.map((server) => [server, [server, 'web', 'backup']])),
};

/** Additional readers, by the name of the setting itself. */
const EXTRA_READERS: typeof READERS = { tlsCertificate: ['protect'], tlsCaFile: ['receive'] };

function listReaders({ keyPath }: NamedPath): Principal[] {
  return [...(READERS[String(keyPath[0])] ?? []), ...(EXTRA_READERS[String(keyPath.at(-1))] ?? [])];
}

export function applySettingsPermissions(file: string, users: SystemUsers): void {
  const folder = realpathSync(dirname(file));
  const stats = lstatSync(file, { throwIfNoEntry: false });
  // An administrator who has removed the write permission wants the file to be edited only by hand.
  const isReadOnly = stats !== undefined && (stats.mode & OWNER_WRITE_BIT) === 0;
  chownSync(folder, 0, users.web.gid);
  chmodSync(folder, FOLDER_MODE);
  setfacl(['-m', `group::${isReadOnly ? 'r-x' : 'rwx'},group:${users.start.gid}:r-x`, folder]);
  // Revoke access to files that the settings no longer refer to.
  setfacl([
    '-R',
    '-P',
    '-x',
    ALL_PROCESSES.map((principal) => `user:${users[principal].uid}`).join(','),
    folder,
  ]);
  if (stats?.isFile()) {
    chownSync(file, isReadOnly ? 0 : users.web.uid, users.web.gid);
    chmodSync(file, isReadOnly ? 0o444 : SETTINGS_MODE);
  }
  for (const referenced of listReferencedPaths(file)) grantReadAccess(referenced, folder, users);
}

/** Does nothing for a path outside `folder`. */
function grantReadAccess(referenced: NamedPath, folder: string, users: SystemUsers): void {
  const readers = listReaders(referenced).map((principal) => users[principal].uid);
  const path = existsSync(referenced.path) ? realpathSync(referenced.path) : '';
  if (readers.length === 0 || !path.startsWith(`${folder}/`)) return;
  const grant = (modes: string): string => readers.map((uid) => `user:${uid}:${modes}`).join(',');
  setfacl(['-R', '-P', '-m', grant('rX'), path]);
  // Also grant access along the path to a symbolic link. Only the folders of each path count, not its last name.
  for (const leaf of new Set([path, join(realpathSync(dirname(referenced.path)), 'file')]))
    for (let ancestor = dirname(leaf); ancestor.startsWith(`${folder}/`); ancestor = dirname(ancestor))
      setfacl(['-m', grant('rx'), ancestor]);
}

function listReferencedPaths(file: string): NamedPath[] {
  try {
    return listPaths(settingsSchema, loadSettings(file, undefined));
  } catch (error) {
    if (error instanceof SettingsError) return []; // The supervisor reports the error.
    throw error;
  }
}
