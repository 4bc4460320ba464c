/**
 * Cleans up before this gateway adopts a message that it has had before.
 *
 * `send` remembers the queue ids it has removed, and drops any file that reappears under one. An adopted message gets
 * the same queue ids, so it may enter the pipeline only after its old queue files are gone and `send` has forgotten
 * them.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { readRemovedQueueIds } from '#node/storage/queue/queue-listing.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import { findOriginalFile, listFileNames } from '../owner/local-messages.ts';
import type { OwnSpool } from '../owner/own-spool.ts';

const COMMAND_RETRY_MS = 5000; // A command can be lost in a crash.

/** Messages in neither list are not ready yet. */
export interface Admission {
  readonly ready: readonly string[];
  /** This gateway already owns these, so their copies are obsolete. */
  readonly owned: readonly string[];
}

export function createAdoptionCleanup(
  layout: Layout,
  ownSpool: Pick<OwnSpool, 'isDropped' | 'isInDoubt' | 'removeDroppedRemnants' | 'reclaim'>,
): (ids: readonly string[]) => Promise<Admission> {
  const lastCommandMs = new Map<string, number>();

  /** Returns true, and records the attempt, unless one was made recently for this spool id or queue id. */
  function claimAttempt(key: string): boolean {
    if (lastCommandMs.has(key)) return false;
    lastCommandMs.set(key, performance.now());
    return true;
  }

  return async (ids) => {
    for (const [key, atMs] of lastCommandMs)
      if (performance.now() - atMs > COMMAND_RETRY_MS) lastCommandMs.delete(key);
    await ownSpool.removeDroppedRemnants(ids.filter((id) => ownSpool.isDropped(id) && claimAttempt(id)));
    const withOriginal = new Set(ids.filter((id) => findOriginalFile(layout, id) !== null));
    const queued = new Set(listFileNames(layout.queueReady).map(extractSpoolId));
    const cleared = new Set(ids.filter((id) => !withOriginal.has(id) && !queued.has(id)));
    ownSpool.reclaim([...cleared]);
    const staleQueueIds = [...readRemovedQueueIds(layout)].filter((queueId) =>
      cleared.has(extractSpoolId(queueId) ?? ''),
    );
    const queueIds = staleQueueIds.filter(claimAttempt);
    if (queueIds.length > 0)
      submitQueueCommand(layout, { command: 'forget', queueIds, by: 'cluster' }, Date.now());
    for (const queueId of staleQueueIds) cleared.delete(extractSpoolId(queueId) ?? '');
    return { ready: [...cleared], owned: [...withOriginal].filter((id) => !ownSpool.isInDoubt(id)) };
  };
}
