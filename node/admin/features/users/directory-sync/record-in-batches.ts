/**
 * Records many changes, each in its own stream, in batches of a hundred events.
 *
 * Each batch expects the event log head at which it was decided, because a message or an operator may change the same
 * streams concurrently.
 */
import { BATCH_EVENTS_MAX, type NewEvent } from '#consensus/event-log.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { appendWithRetry, type CommandMeta, errorCode } from '#node/storage/ledger/execute.ts';

const ATTEMPTS_MAX = 100; // Per batch; every message that needs a new key moves the head.

export type BatchDeps = Pick<ServiceDeps, 'ledger' | 'feed' | 'models'>;

/** Decides from the current read models. `firstIndex` is the index of the change's first event in the batch. */
type DraftBuilder<T> = (change: T, meta: CommandMeta, firstIndex: number) => NewEvent[];

/** Resolves once the read models reflect all changes. */
export async function recordInBatches<T>(
  deps: BatchDeps,
  changes: readonly T[],
  meta: CommandMeta,
  buildDrafts: DraftBuilder<T>,
): Promise<void> {
  for (let offset = 0; offset < changes.length;) {
    const requestId = `${meta.requestId}|${offset}`;
    offset += await recordBatch(deps, buildDrafts, changes, offset, { ...meta, requestId });
  }
  await awaitReadModels(deps);
}

/** Returns the number of changes in the batch. */
async function recordBatch<T>(
  deps: BatchDeps,
  buildDrafts: DraftBuilder<T>,
  changes: readonly T[],
  offset: number,
  meta: CommandMeta,
): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    await awaitReadModels(deps);
    const head = deps.models.position;
    const { drafts, count } = fillBatch(buildDrafts, changes, offset, meta);
    if (drafts.length === 0) return count;
    try {
      await appendWithRetry(deps.ledger, drafts, { head });
      return count;
    } catch (error) {
      if (errorCode(error) !== 'version-conflict' || attempt >= ATTEMPTS_MAX) throw error;
    }
  }
}

/** Takes changes from `offset` on while they fit into one batch. `count` is their number. */
function fillBatch<T>(
  buildDrafts: DraftBuilder<T>,
  changes: readonly T[],
  offset: number,
  meta: CommandMeta,
): { drafts: NewEvent[]; count: number } {
  const drafts: NewEvent[] = [];
  const touched = new Set<string>();
  let count = 0;
  for (; offset + count < changes.length; count++) {
    const changeDrafts = buildDrafts(changes[offset + count]!, meta, drafts.length);
    if (count > 0 && drafts.length + changeDrafts.length > BATCH_EVENTS_MAX) break;
    if (changeDrafts.some(({ stream }) => touched.has(stream))) break; // It was decided on that stream's previous state.
    for (const { stream } of changeDrafts) touched.add(stream);
    drafts.push(...changeDrafts);
  }
  return { drafts, count };
}
