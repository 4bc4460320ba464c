/**
 * Locks on a data folder: one for the supervisor and one for each process, in `owners/`.
 *
 * They are fcntl locks, taken through SQLite because Node.js cannot lock files. The kernel releases them when the
 * process exits, so a reused process id cannot pass for the holder. `<name>.json` records the holder, the time and the
 * folder's path, for error messages and to detect a copied folder. The records in a folder and in its copy both name
 * whichever ran last.
 */

import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

const IGNORED_WRITE_ERRORS = ['ENOSPC', 'EPERM', 'EACCES', 'EEXIST', 'ERR_ACCESS_DENIED'];
const SQLITE_BUSY = 5;
const BUSY_TIMEOUT_MS = 200; // `isLocked` in another process holds the lock for about a millisecond.

export interface LockHolder {
  readonly pid: number;
  readonly sinceMs: number;
  /** Started by `sealgate start`, and exits with it. */
  readonly supervised: boolean;
  /** The path of the data folder at that time. */
  readonly root: string;
  /** Never changes, even in a copy. */
  readonly folderId: string;
  /** The `fileVersion` of the settings that it runs with. */
  readonly settingsVersion?: string | undefined;
  /** When it loaded those settings, if not at start-up. */
  readonly reloadedAtMs?: number;
}

/** Keeps the databases from being garbage-collected, which would release their locks. */
const locks: DatabaseSync[] = [];

const lockFolder = (root: string): string => join(root, 'owners');

/** Holds the lock until this process exits. Returns false if another process has it. */
export function takeLock(root: string, name: string, supervised: boolean, settingsVersion?: string): boolean {
  // Under the permission model the folder already exists and cannot be created
  // (node/platform/config/permission-arguments.ts).
  if (process.permission === undefined) mkdirSync(lockFolder(root), { recursive: true, mode: FOLDER_MODE });
  const lock = new DatabaseSync(lockFilePath(root, name), { timeout: BUSY_TIMEOUT_MS });
  // Nothing is written, so no journal file is needed.
  if (!tryExec(lock, 'PRAGMA journal_mode=MEMORY; BEGIN EXCLUSIVE')) return false;
  locks.push(lock);
  const previous = readLockHolder(root, name);
  const folderId = previous?.folderId ?? randomUUID();
  const holder: LockHolder = {
    pid: process.pid,
    sinceMs: Date.now(),
    supervised,
    root,
    folderId,
    settingsVersion,
  };
  writeRecord(holderRecordPath(root, name), holder);
  if (previous !== null && previous.root !== root) updateOtherCopy(previous.root, name, holder);
  return true;
}

/** For the holder of the lock, after it has taken over new settings. */
export function recordReload(root: string, name: string, settingsVersion: string | undefined): void {
  const holder = readLockHolder(root, name);
  if (holder !== null)
    writeRecord(holderRecordPath(root, name), { ...holder, settingsVersion, reloadedAtMs: Date.now() });
}

/** Records the new holder in the other copy of this folder. */
function updateOtherCopy(root: string, name: string, holder: LockHolder): void {
  if (readLockHolder(root, name)?.folderId !== holder.folderId) return;
  try {
    writeRecord(holderRecordPath(root, name), holder);
  } catch {
    // It belongs to another user or is read-only, as a backup may be.
  }
}

function writeRecord(path: string, holder: LockHolder): void {
  try {
    // Never follow a link: processes with different users share this folder.
    replaceFile(path, JSON.stringify(holder), FILE_MODE, { exclusive: true });
  } catch (error) {
    // The lock works without the record. Writing it can fail on a full disk, if another user has taken the name, or in
    // a unit whose permissions were written for an earlier version.
    if (!IGNORED_WRITE_ERRORS.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

/** Whether the lock's holder is alive. Creates no file. */
export function isLocked(root: string, name: string): boolean {
  if (!existsSync(lockFilePath(root, name))) return false;
  const lock = new DatabaseSync(lockFilePath(root, name), { readOnly: true });
  const isFree = tryExec(lock, 'SELECT 1 FROM sqlite_schema');
  if (isFree) lock.close();
  return !isFree;
}

/** The current or last holder, or null if none has been recorded. */
export function readLockHolder(root: string, name: string): LockHolder | null {
  try {
    return JSON.parse(readFileSync(holderRecordPath(root, name), 'utf8')) as LockHolder;
  } catch {
    return null;
  }
}

const lockFilePath = (root: string, name: string): string => join(lockFolder(root), `${name}.lock`);
const holderRecordPath = (root: string, name: string): string => join(lockFolder(root), `${name}.json`);

/** Returns false, and closes the database, if another process has the lock. */
function tryExec(lock: DatabaseSync, statement: string): boolean {
  try {
    lock.exec(statement);
    return true;
  } catch (error) {
    lock.close();
    if ((error as { errcode?: unknown }).errcode === SQLITE_BUSY) return false;
    throw error;
  }
}
