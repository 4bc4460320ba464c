/**
 * Stores backups in a folder. The folder is never created: if a mount were missing, backups would end up on the
 * gateway's own disk.
 */
import { createReadStream, createWriteStream } from 'node:fs';
import { readdir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { parseBackupName } from '#node/admin/backup/format/backup-name.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { isPackaged } from '#node/platform/runtime/unit.ts';
import { type BackupStore, toStoredBackups } from './backup-store.ts';

const REMEDIES: Readonly<Record<string, string>> = {
  ENOENT: 'It does not exist. Create the folder, or mount it.',
  ENOTDIR: 'It is not a folder.',
  EACCES: `Change its owner to ${isPackaged() ? 'sealgate-web' : "the gateway's user"}.`,
  EROFS: `It is read-only. Under systemd, add it to ReadWritePaths of the unit${isPackaged() ? ' sealgate-web' : ''}.`,
  ENOSPC: 'Its disk is full. Free up space, or keep backups for fewer days.',
};

export function createFolderStore(folder: string): BackupStore {
  const fail = (error: NodeJS.ErrnoException): never => {
    if (error.syscall === undefined) throw error;
    const remedy = REMEDIES[error.code ?? ''] ?? 'Check its disk.';
    throw new BackupError(`The folder ${folder} cannot be used (${error.code}). ${remedy}`);
  };
  return {
    async put(name, content) {
      // One temporary name per gateway, so the next backup overwrites whatever a crash left behind.
      const partialFile = join(folder, `.${parseBackupName(name)?.node}.part`);
      try {
        await rm(partialFile, { force: true });
        await pipeline(content, createWriteStream(partialFile, { flags: 'wx', mode: 0o600, flush: true }));
        await rename(partialFile, join(folder, name));
        syncFolder(folder);
      } catch (error) {
        await rm(partialFile, { force: true }).catch(() => {});
        fail(error as Error);
      }
    },
    async *get(name) {
      try {
        yield* createReadStream(join(folder, name));
      } catch (error) {
        fail(error as Error);
      }
    },
    async list() {
      const names = (await readdir(folder).catch(fail)).filter(parseBackupName);
      const entries = names.map(async (name) => {
        const stats = await stat(join(folder, name)).catch(() => null); // Another gateway may have removed it.
        return stats ? [{ name, sizeBytes: stats.size }] : [];
      });
      return toStoredBackups((await Promise.all(entries)).flat());
    },
    remove: (name) => rm(join(folder, name), { force: true }).catch(fail),
  };
}
