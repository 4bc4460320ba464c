/**
 * Records many changes in streams of their own, a hundred events at a time.
 *
 * Each pack expects the head of the log that it was decided at, since a mail or an operator may change the same streams meanwhile.
 */
import { BATCH_EVENTS_MAX, type Draft } from '#consensus/event-log.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { appendWithRetry, type CommandMeta, errorCode } from '#node/storage/ledger/execute.ts';

const ATTEMPTS_MAX = 100; // Of one pack: each mail that needs a new key moves the head.

export type BatchDeps = Pick<ServiceDeps, 'ledger' | 'feed' | 'models'>;

/** Decides by the read models as they are then; `first`: the number of its first event in the pack. */
type DraftsOf<T> = (change: T, meta: CommandMeta, first: number) => Draft[];

/** Resolves when the read models show all of it. */
export async function recordInBatches<T>(
  deps: BatchDeps,
  changes: readonly T[],
  meta: CommandMeta,
  draftsOf: DraftsOf<T>,
): Promise<void> {
  for (let from = 0; from < changes.length; ) {
    const requestId = `${meta.requestId}|${from}`;
    from += await recordPack(deps, draftsOf, changes, from, { ...meta, requestId });
  }
  await awaitReadModels(deps);
}

/** Gives how many changes went into it. */
async function recordPack<T>(
  deps: BatchDeps,
  draftsOf: DraftsOf<T>,
  changes: readonly T[],
  from: number,
  meta: CommandMeta,
): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    await awaitReadModels(deps);
    const head = deps.models.position;
    const drafts: Draft[] = [];
    const touched = new Set<string>();
    let taken = 0;
    for (; from + taken < changes.length; taken++) {
      const own = draftsOf(changes[from + taken]!, meta, drafts.length);
      if (taken > 0 && drafts.length + own.length > BATCH_EVENTS_MAX) break;
      if (own.some(({ stream }) => touched.has(stream))) break; // It was decided on what was before.
      for (const { stream } of own) touched.add(stream);
      drafts.push(...own);
    }
    if (drafts.length === 0) return taken;
    try {
      await appendWithRetry(deps.ledger, drafts, { head });
      return taken;
    } catch (error) {
      if (errorCode(error) !== 'version-conflict' || attempt >= ATTEMPTS_MAX) throw error;
    }
  }
}
