/** Storage for backups. Every method rejects with a `BackupError` that says what to do, or with the error thrown by `content`. */
import { parseBackupName } from '#node/admin/backup/format/backup-name.ts';

export interface StoredBackup {
  readonly name: string;
  /** The gateway's id and the time, parsed from the name. */
  readonly node: string;
  readonly madeAtMs: number;
  readonly sizeBytes: number;
}

export interface BackupStore {
  /** Atomic: stores the whole content or nothing. Stores nothing if `content` throws. */
  put(name: string, content: AsyncIterable<Uint8Array>): Promise<void>;
  get(name: string): AsyncIterable<Uint8Array>;
  /** Lists backups, newest first, ignoring other files. */
  list(): Promise<StoredBackup[]>;
  remove(name: string): Promise<void>;
}

export function toStoredBackups(files: readonly { name: string; sizeBytes: number }[]): StoredBackup[] {
  const backups = files.flatMap((file) => {
    const parsed = parseBackupName(file.name);
    return parsed ? [{ ...file, ...parsed }] : [];
  });
  return backups.sort((a, b) => b.madeAtMs - a.madeAtMs);
}
