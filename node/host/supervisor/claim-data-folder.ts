/**
 * One owner of a data folder: before a process, or `start`, touches anything it makes sure that no other one is at work
 * there. Whoever comes second is refused, with the name of the first, which notices nothing.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { type Holder, isLocked, lastHolder, takeLock } from './process-lock.ts';

const START = 'start';
const POLL_MS = 50;

/** The data folder has another owner; the message names it. */
export class OwnedError extends Error {}

/** For `sealgate start`; `names` are the processes that it is going to start. */
export async function claimDataFolder({ layout }: ProcessContext, names: readonly string[]): Promise<void> {
  const { root } = layout;
  refuseCopy(root, START);
  if (!takeLock(root, START, false)) throw runsAlready(root, 'Sealgate', START);
  for (const name of names) {
    // What an earlier `start` left behind when it was killed ends by itself, and its successor waits for that.
    if (isLocked(root, name) && !lastHolder(root, name)?.supervised)
      throw runsAlready(root, `The process ${name}`, name);
  }
  // Versions before these locks have none.
  if (!isLocked(root, 'ledger') && (await isListening({ path: layout.ledgerSocket })))
    throw new OwnedError(
      `Another Sealgate runs on the data folder ${root}, of an earlier version. Stop it first.`,
    );
}

/** For one process: under `start` it waits for the end of the one before, which may finish its last mail. */
export async function claimProcess(
  { layout, log }: ProcessContext,
  name: string,
  supervised: boolean,
): Promise<void> {
  const { root } = layout;
  if (!supervised) refuseCopy(root, name);
  for (let isLogged = false; !takeLock(root, name, supervised); isLogged = true) {
    if (!supervised) throw runsAlready(root, `The process ${name}`, name);
    if (!isLogged) log.warn({ pid: lastHolder(root, name)?.pid }, 'waits for the end of the process before');
    await wait(POLL_MS);
  }
}

/** A folder and its copy have the same mails and the same identity: both would deliver, and sign as one gateway. */
function refuseCopy(root: string, name: string): void {
  const last = lastHolder(root, name);
  if (last === null || last.root === root || !isLocked(last.root, name)) return;
  const first = lastHolder(last.root, name);
  if (first?.folderId !== last.folderId) return;
  throw new OwnedError(
    `One of the data folders ${root} and ${last.root} is a copy of the other, whose gateway runs (${personOf(first)}). Stop that one first.`,
  );
}

function runsAlready(root: string, what: string, name: string): OwnedError {
  const holder = lastHolder(root, name);
  return new OwnedError(
    `${what} already runs on the data folder ${root}${holder ? ` (${personOf(holder)})` : ''}. It was left as it is.`,
  );
}

function personOf({ pid, sinceMs }: Holder): string {
  return `process ${pid}, since ${new Date(sinceMs).toISOString().replace('T', ' ').slice(0, 19)} UTC`;
}
