/**
 * The folders of a purge (purge.ts), and the exchange of the databases.
 *
 *   <ledger>/purge/new    the new database, in progress     after a crash: removed and started again
 *   <ledger>/purge/old    the old database, once replaced   after a crash: put back if `log` is missing, else removed
 */
import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder } from './files.ts';

const PURGE_FOLDER = 'purge';

export const newDatabaseFolder = (folder: string): string => join(folder, PURGE_FOLDER, 'new');

/** Both databases must be closed. */
export async function exchangeDatabases(folder: string): Promise<void> {
  await syncFolder(newDatabaseFolder(folder));
  await rename(join(folder, 'log'), join(folder, PURGE_FOLDER, 'old'));
  await rename(newDatabaseFolder(folder), join(folder, 'log'));
  await syncFolder(folder);
}

/** Must run before the database is opened. */
export async function undoPartialExchange(folder: string): Promise<void> {
  const live = join(folder, 'log');
  const old = join(folder, PURGE_FOLDER, 'old');
  if (!existsSync(live) && existsSync(old)) await rename(old, live);
}

export async function removePurgeFolder(folder: string): Promise<void> {
  await undoPartialExchange(folder);
  await rm(join(folder, PURGE_FOLDER), { recursive: true, force: true });
}
