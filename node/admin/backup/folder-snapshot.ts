/**
 * Takes a snapshot of a folder whose files only make sense together, without the help of the process that writes
 * them: a LevelDB database, or journals that rotate. An open file stays readable when it is renamed or deleted, and
 * these files grow only at their end. The result is what the writer would find after being killed at that moment.
 */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';

const ATTEMPTS_MAX = 600;
const RETRY_MS = 100;
/** Temporary files, and LevelDB's lock and diagnostics. */
const IGNORED_FILES = /\.(tmp|new|dbtmp)$|^(LOCK|LOG|LOG\.old)$/;

export interface OpenFile {
  readonly path: string;
  readonly fd: number;
  /** Taken when the file was opened. Data appended later is not read. */
  readonly stats: Stats;
}

/** The caller closes the files. Empty if the folder does not exist. */
export async function snapshotFolder(folder: string): Promise<OpenFile[]> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    // A database that is being replaced is briefly at `.tmp` (node/storage/trace/history-database.ts).
    // The folder is checked twice, because it may be renamed back between the first two checks.
    if (![folder, `${folder}.tmp`, folder].some((path) => existsSync(path))) return [];
    const files = openIfStable(folder);
    if (files) return files;
    await sleep(RETRY_MS);
  }
  throw new BackupError(`The files in ${folder} kept changing. Try again when the gateway is less busy.`);
}

function openIfStable(folder: string): OpenFile[] | null {
  const files: OpenFile[] = [];
  try {
    const before = fingerprint(folder);
    for (const name of listFileNames(folder)) {
      const path = join(folder, name);
      const fd = openSync(path, 'r');
      files.push({ path, fd, stats: fstatSync(fd) });
    }
    // Empties `files`, so that `finally` does not close them.
    if (fingerprint(folder) === before) return files.splice(0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  } finally {
    for (const { fd } of files) closeSync(fd);
  }
  return null;
}

const listFileNames = (folder: string): string[] =>
  readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) => (entry.isDirectory() || IGNORED_FILES.test(entry.name) ? [] : entry.name))
    .sort();

/** Changes when a file is added, renamed or removed, and when LevelDB records another set of tables in its manifest. */
function fingerprint(folder: string): string {
  return listFileNames(folder)
    .map((name) => {
      const { ino, size } = statSync(join(folder, name));
      return `${name} ${ino} ${name.startsWith('MANIFEST-') ? size : ''}`;
    })
    .join();
}
