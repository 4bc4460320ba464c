/**
 * Root types commands, but in the Debian package `web` writes the settings and each process its own folder. What they have written
 * must not act with root's rights.
 */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Settings } from '#node/platform/config/settings.ts';
import { PACKAGE_SETTINGS } from '#node/platform/runtime/unit.ts';
import { CommandFailed } from './admin-client.ts';

const OTHERS_WRITE = 0o022;

/** Before this command runs a program or loads a library that the settings name. A bare name is found in root's own search path. */
export function refuseForeignProgram({ file }: Pick<Settings, 'file'>, path: string): void {
  if (process.getuid?.() !== 0 || file !== PACKAGE_SETTINGS || !path.includes('/') || !existsSync(path))
    return;
  const open = [path, realpathSync(path)].flatMap(withFolders).find((part) => {
    const { uid, mode } = statSync(part);
    return uid !== 0 || (mode & OTHERS_WRITE) !== 0;
  });
  if (open !== undefined)
    throw new CommandFailed(
      `Root does not run ${path}, because another user can change ${open}. Put it below /usr or /opt.`,
    );
}

const withFolders = (path: string): string[] =>
  dirname(path) === path ? [path] : [path, ...withFolders(dirname(path))];

/** For root: as the user whose folder it is, so that a link there leads to nothing of another one. */
export function asOwnerOf<T>(folder: string, work: () => T): T {
  const owner = statSync(folder, { throwIfNoEntry: false });
  if (process.getuid?.() !== 0 || !owner || owner.uid === 0) return work();
  process.setegid?.(owner.gid);
  process.seteuid?.(owner.uid);
  try {
    return work();
  } finally {
    process.seteuid?.(0);
    process.setegid?.(process.getgid?.() ?? 0);
  }
}
