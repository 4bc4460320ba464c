/** Where backups lie. Every method rejects with a `BackupError` that says what to do, or with the error of `content`. */
import { readBackupName } from '#node/admin/backup/format/backup-name.ts';

export interface StoredBackup {
  readonly name: string;
  /** The id of the gateway, and the time, as the name says. */
  readonly node: string;
  readonly madeAtMs: number;
  readonly sizeBytes: number;
}

export interface BackupStore {
  /** Under this name there is all of it or nothing; nothing when `content` throws. */
  put(name: string, content: AsyncIterable<Uint8Array>): Promise<void>;
  get(name: string): AsyncIterable<Uint8Array>;
  /** Newest first; other files are not told. */
  list(): Promise<StoredBackup[]>;
  remove(name: string): Promise<void>;
}

export function backupsAmong(files: readonly { name: string; sizeBytes: number }[]): StoredBackup[] {
  const backups = files.flatMap((file) => {
    const parsed = readBackupName(file.name);
    return parsed ? [{ ...file, ...parsed }] : [];
  });
  return backups.sort((a, b) => b.madeAtMs - a.madeAtMs);
}
