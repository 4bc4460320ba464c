/**
 * Who has a data folder: one lock for `start` and one for each process, in `owners/`.
 *
 * A lock is the kernel's (fcntl, by way of SQLite, since Node itself cannot lock a file). It ends with its process,
 * however that ended, and no reused process id can pass for its holder. `<name>.json` beside it is for people, and to
 * find out a copied folder: it says who holds the lock, since when, and where the folder lay then. Of a folder and its copy
 * each names whichever of the two was at work last.
 */

import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

const WITHOUT_RECORD = ['ENOSPC', 'EPERM', 'EACCES', 'EEXIST', 'ERR_ACCESS_DENIED'];
const SQLITE_BUSY = 5;
const LOOKED_AT_MS = 200; // Whoever only looks whether it is held keeps others out for a millisecond.

export interface Holder {
  readonly pid: number;
  readonly sinceMs: number;
  /** Started by `sealgate start`, with which it ends. */
  readonly supervised: boolean;
  /** The data folder as it was called then. */
  readonly root: string;
  /** The same for ever, also in a copy. */
  readonly folderId: string;
}

/** For as long as this process lives: a database that nobody refers to is closed, and its lock with it. */
const locks: DatabaseSync[] = [];

const ownersOf = (root: string): string => join(root, 'owners');

/** True: it is this process's own until it ends. False: another process has it. */
export function takeLock(root: string, name: string, supervised: boolean): boolean {
  // Under the permission model the folder is there already, and may not be made (node/platform/config/permission-arguments.ts).
  if (process.permission === undefined) mkdirSync(ownersOf(root), { recursive: true, mode: FOLDER_MODE });
  const lock = new DatabaseSync(lockFileOf(root, name), { timeout: LOOKED_AT_MS });
  // Nothing is ever written, and no second file lies about.
  if (!isDone(lock, 'PRAGMA journal_mode=MEMORY; BEGIN EXCLUSIVE')) return false;
  locks.push(lock);
  const before = lastHolder(root, name);
  const folderId = before?.folderId ?? randomUUID();
  const holder: Holder = { pid: process.pid, sinceMs: Date.now(), supervised, root, folderId };
  writeRecord(recordOf(root, name), holder);
  if (before !== null && before.root !== root) tellCopied(before.root, name, holder);
  return true;
}

/** The folder that this one was copied from, or the other way round, says from now on who is at work. */
function tellCopied(root: string, name: string, holder: Holder): void {
  if (lastHolder(root, name)?.folderId !== holder.folderId) return;
  try {
    writeRecord(recordOf(root, name), holder);
  } catch {
    // Somebody else's, or read-only, as a backup may be.
  }
}

function writeRecord(path: string, holder: Holder): void {
  try {
    // Never through a link: processes with users of their own share this folder.
    rmSync(`${path}.tmp`, { force: true });
    writeFileSync(`${path}.tmp`, JSON.stringify(holder), { mode: FILE_MODE, flag: 'wx' });
    renameSync(`${path}.tmp`, path);
  } catch (error) {
    // The lock holds without the record: on a full disk, where another user has taken the name, and in a unit whose
    // permissions were written down for an earlier version.
    if (!WITHOUT_RECORD.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

/** Whether its process lives. Makes no file. */
export function isLocked(root: string, name: string): boolean {
  if (!existsSync(lockFileOf(root, name))) return false;
  const lock = new DatabaseSync(lockFileOf(root, name), { readOnly: true });
  const isFree = isDone(lock, 'SELECT 1 FROM sqlite_schema');
  if (isFree) lock.close();
  return !isFree;
}

/** Who has it, or had it last; null: nobody ever, or it was not written yet. */
export function lastHolder(root: string, name: string): Holder | null {
  try {
    return JSON.parse(readFileSync(recordOf(root, name), 'utf8')) as Holder;
  } catch {
    return null;
  }
}

const lockFileOf = (root: string, name: string): string => join(ownersOf(root), `${name}.lock`);
const recordOf = (root: string, name: string): string => join(ownersOf(root), `${name}.json`);

/** False: another process has the lock; the database is closed then. */
function isDone(lock: DatabaseSync, statement: string): boolean {
  try {
    lock.exec(statement);
    return true;
  } catch (error) {
    lock.close();
    if ((error as { errcode?: unknown }).errcode === SQLITE_BUSY) return false;
    throw error;
  }
}
