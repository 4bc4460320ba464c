/**
 * Ensures that only one gateway uses a data folder. The supervisor and each process take a lock before touching it. A
 * second one fails with an error that names the first, which is not disturbed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { isLocked, type LockHolder, lastHolder, takeLock } from './process-lock.ts';

const START = 'start';
const POLL_MS = 50;

/** Another process owns the data folder; the message names it. */
export class DataFolderInUseError extends Error {}

/** For `sealgate start`. `names` are the processes that it will start. */
export async function claimDataFolder({ layout }: ProcessContext, names: readonly string[]): Promise<void> {
  const { root } = layout;
  refuseCopy(root, START);
  if (!takeLock(root, START, false)) throw alreadyRunningError(root, 'Sealgate', START);
  for (const name of names) {
    // Orphans of a killed supervisor exit by themselves, and their successors wait for them.
    if (isLocked(root, name) && !lastHolder(root, name)?.supervised)
      throw alreadyRunningError(root, `The process ${name}`, name);
  }
  // Detects a running version that predates these locks.
  if (!isLocked(root, 'ledger') && (await isListening({ path: layout.ledgerSocket })))
    throw new DataFolderInUseError(
      `Another Sealgate runs on the data folder ${root}, of an earlier version. Stop it first.`,
    );
}

/** For a single process. Under a supervisor it waits for its predecessor, which may still be finishing a message. */
export async function claimProcess(
  { layout, log }: ProcessContext,
  name: string,
  supervised: boolean,
): Promise<void> {
  const { root } = layout;
  if (!supervised) refuseCopy(root, name);
  for (let isLogged = false; !takeLock(root, name, supervised); isLogged = true) {
    if (!supervised) throw alreadyRunningError(root, `The process ${name}`, name);
    if (!isLogged) log.warn({ pid: lastHolder(root, name)?.pid }, 'waiting for the previous process to exit');
    await sleep(POLL_MS);
  }
}

/** A folder and its copy hold the same messages and identity, so both would deliver them and sign as the same gateway. */
function refuseCopy(root: string, name: string): void {
  const last = lastHolder(root, name);
  if (last === null || last.root === root || !isLocked(last.root, name)) return;
  const first = lastHolder(last.root, name);
  if (first?.folderId !== last.folderId) return;
  throw new DataFolderInUseError(
    `One of the data folders ${root} and ${last.root} is a copy of the other, whose gateway runs (${describeHolder(first)}). Stop that one first.`,
  );
}

function alreadyRunningError(root: string, what: string, name: string): DataFolderInUseError {
  const holder = lastHolder(root, name);
  return new DataFolderInUseError(
    `${what} already runs on the data folder ${root}${holder ? ` (${describeHolder(holder)})` : ''}. It was left as it is.`,
  );
}

function describeHolder({ pid, sinceMs }: LockHolder): string {
  return `process ${pid}, since ${new Date(sinceMs).toISOString().replace('T', ' ').slice(0, 19)} UTC`;
}
