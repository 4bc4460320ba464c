/**
 * Ensures that only one gateway uses a data folder. The supervisor and each process take a lock before touching it. A
 * second one fails with an error that names the first, which is not disturbed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { reportStartProgress } from '#node/platform/runtime/start-status.ts';
import { isLocked, type LockHolder, readLockHolder, takeLock } from './process-lock.ts';

const SUPERVISOR_LOCK = 'start';
const POLL_MS = 50;
const UNUSABLE_FOLDER_ERRORS = ['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'ERR_SQLITE_ERROR'];

/** Another process owns the data folder; the message names it. */
export class DataFolderInUseError extends Error {}

/** For `sealgate start`. Creates the folder if necessary. `names` are the processes that it will start. */
export async function claimDataFolder({ layout }: ProcessContext, names: readonly string[]): Promise<void> {
  const { root } = layout;
  assertNotRunningCopy(root, SUPERVISOR_LOCK);
  if (!takeSupervisorLock(root)) throw alreadyRunningError(root, 'Sealgate', SUPERVISOR_LOCK);
  for (const name of names) {
    // Orphans of a killed supervisor exit by themselves, and their successors wait for them.
    if (isLocked(root, name) && !readLockHolder(root, name)?.supervised)
      throw alreadyRunningError(root, `The process ${name}`, name);
  }
  // Detects a running version that predates these locks.
  if (!isLocked(root, 'ledger') && (await isListening({ path: layout.ledgerSocket })))
    throw new DataFolderInUseError(
      `An earlier version of Sealgate is running on the data folder ${root}. Stop it first.`,
    );
}

/** This is the first write to the folder, so a wrong path or owner shows here. */
function takeSupervisorLock(root: string): boolean {
  try {
    return takeLock(root, SUPERVISOR_LOCK, false);
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    if (!UNUSABLE_FOLDER_ERRORS.includes(code)) throw error;
    throw new SettingsError(
      `Cannot write to the data folder ${root} (${message}). Check its path and its owner.`,
    );
  }
}

/** For a single process. Under a supervisor it waits for its predecessor, which may still be finishing a message. */
export async function claimProcess(
  { settings, layout, log }: ProcessContext,
  name: string,
  supervised: boolean,
): Promise<void> {
  const { root } = layout;
  if (!supervised) assertNotRunningCopy(root, name);
  let isLogged = false;
  while (!takeLock(root, name, supervised, settings.fileVersion)) {
    if (!supervised) throw alreadyRunningError(root, `The process ${name}`, name);
    if (!isLogged)
      log.warn({ pid: readLockHolder(root, name)?.pid }, 'waiting for the previous process to exit');
    isLogged = true;
    reportStartProgress(() => 'waiting for its previous run to exit');
    await sleep(POLL_MS);
  }
}

/** A folder and its copy hold the same messages and identity, so both would deliver them and sign as the same gateway. */
function assertNotRunningCopy(root: string, name: string): void {
  const last = readLockHolder(root, name);
  if (last === null || last.root === root || !isLocked(last.root, name)) return;
  const otherHolder = readLockHolder(last.root, name);
  if (otherHolder?.folderId !== last.folderId) return;
  throw new DataFolderInUseError(
    `One of the data folders ${root} and ${last.root} is a copy of the other, whose gateway runs (${describeHolder(otherHolder)}). Stop that one first.`,
  );
}

function alreadyRunningError(root: string, subject: string, name: string): DataFolderInUseError {
  const holder = readLockHolder(root, name);
  return new DataFolderInUseError(
    `${subject} already runs on the data folder ${root}${holder ? ` (${describeHolder(holder)})` : ''}. It was left as it is.`,
  );
}

function describeHolder({ pid, sinceMs }: LockHolder): string {
  return `process ${pid}, since ${new Date(sinceMs).toISOString().replace('T', ' ').slice(0, 19)} UTC`;
}
