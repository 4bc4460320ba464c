/**
 * Cleans up before this gateway adopts a message that it has had before.
 *
 * `send` remembers the queue ids it has removed, and drops any file that reappears under one. An adopted message gets
 * the same queue ids, so it may enter the pipeline only after its old queue files are gone and `send` has forgotten
 * them.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { dropQueueCommand } from '#node/storage/queue/queue-command.ts';
import { goneFromQueue } from '#node/storage/queue/queue-listing.ts';
import { spoolIdIn } from '#node/storage/spool/spool-id.ts';
import { namesIn, originalOf } from './local-messages.ts';
import type { OwnSpool } from './own-spool.ts';

const REPEAT_MS = 5000; // A command can be lost in a crash.

/** Messages in neither list are not ready yet. */
export interface Admission {
  readonly ready: readonly string[];
  /** This gateway already owns these, so their copies are obsolete. */
  readonly owned: readonly string[];
}

export function adoptionCleanup(
  layout: Layout,
  ownSpool: Pick<OwnSpool, 'isDropped' | 'isInDoubt' | 'dropAgain' | 'reclaim'>,
): (ids: readonly string[]) => Promise<Admission> {
  const commandedMs = new Map<string, number>();

  function isDue(key: string): boolean {
    if (commandedMs.has(key)) return false;
    commandedMs.set(key, performance.now());
    return true;
  }

  return async (ids) => {
    for (const [key, atMs] of commandedMs) if (performance.now() - atMs > REPEAT_MS) commandedMs.delete(key);
    await ownSpool.dropAgain(ids.filter((id) => ownSpool.isDropped(id) && isDue(id)));
    const withOriginal = new Set(ids.filter((id) => originalOf(layout, id) !== null));
    const queued = new Set(namesIn(layout.queueReady).map(spoolIdIn));
    const cleared = new Set(ids.filter((id) => !withOriginal.has(id) && !queued.has(id)));
    ownSpool.reclaim([...cleared]);
    const remembered = [...goneFromQueue(layout)].filter((queueId) => cleared.has(spoolIdIn(queueId) ?? ''));
    const queueIds = remembered.filter(isDue);
    if (queueIds.length > 0)
      dropQueueCommand(layout, { command: 'forget', queueIds, by: 'cluster' }, Date.now());
    for (const queueId of remembered) cleared.delete(spoolIdIn(queueId) ?? '');
    return { ready: [...cleared], owned: [...withOriginal].filter((id) => !ownSpool.isInDoubt(id)) };
  };
}
