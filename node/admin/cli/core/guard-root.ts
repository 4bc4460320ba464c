/**
 * Root runs commands, but in the Debian package `web` writes the settings and each process writes its own directory. Nothing they
 * write may take effect with root's privileges.
 */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';

const GROUP_OR_OTHER_WRITE = 0o022;

/** Call before running a program or loading a library named in the settings. A bare name is resolved in root's own search path. */
export function assertRootOwnedProgram({ file }: Pick<Settings, 'file'>, path: string): void {
  if (process.getuid?.() !== 0 || file !== PACKAGE_SETTINGS || !path.includes('/') || !existsSync(path))
    return;
  const writablePath = [path, realpathSync(path)].flatMap(withAncestors).find((part) => {
    const { uid, mode } = statSync(part);
    return uid !== 0 || (mode & GROUP_OR_OTHER_WRITE) !== 0;
  });
  if (writablePath !== undefined)
    throw new CommandFailed(
      `Refusing to run ${path} as root, because another user can modify ${writablePath}. Install it under /usr or /opt.`,
    );
}

const withAncestors = (path: string): string[] =>
  dirname(path) === path ? [path] : [path, ...withAncestors(dirname(path))];

/** Drops root's privileges to those of the folder's owner, so that a symbolic link in it cannot reach another user's files. */
export function runAsFolderOwner<T>(folder: string, action: () => T): T {
  const owner = statSync(folder, { throwIfNoEntry: false });
  if (process.getuid?.() !== 0 || !owner || owner.uid === 0) return action();
  process.setegid?.(owner.gid);
  process.seteuid?.(owner.uid);
  try {
    return action();
  } finally {
    process.seteuid?.(0);
    process.setegid?.(process.getgid?.() ?? 0);
  }
}
