/** Records a directory's changes to one of its lists. */

import { userListDecider, userListStream } from '#domain/users/user-list.ts';
import type { PlannedImport } from '#node/admin/features/users/directory/plan-import.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { appendWithRetry, metaForStep, toNewEvent } from '#node/storage/ledger/execute.ts';

export const ENTRIES_PER_APPEND = 10_000; // The event log accepts 7.5 MB per append, which allows 750 bytes per entry.

/**
 * Imports in parts, since a directory cannot be split into several lists; removals go last. The list's stream is not
 * read again: the append expects the version that the read models have.
 */
export async function recordList(
  deps: ServiceDeps,
  directory: string,
  plannedImport: PlannedImport,
  actor: Actor,
): Promise<void> {
  const { change, preview } = plannedImport;
  const { list, kind, size } = preview;
  const stream = userListStream(list);
  const upserts = [...change.added, ...change.changed];
  let state = deps.models.directory.list(list)?.state ?? userListDecider.initialState;
  let { version } = plannedImport;
  const partCount = Math.max(Math.ceil(upserts.length / ENTRIES_PER_APPEND), change.gone.length > 0 ? 1 : 0);
  for (let part = 0; part < partCount; part += 1) {
    const offset = part * ENTRIES_PER_APPEND;
    const isLast = part === partCount - 1;
    const command = {
      type: 'ImportUserList' as const,
      list,
      kind,
      version,
      size,
      directory,
      set: upserts.slice(offset, offset + ENTRIES_PER_APPEND),
      gone: isLast ? change.gone : [],
      losing: change.losing.length,
      confirmed: true,
      at: actor.atMs,
    };
    const decision = userListDecider.decide(command, state);
    if (decision.kind === 'refused') throw refusal(decision.refusal);
    const meta = metaForStep(actor, `${kind}|${offset}`);
    const drafts = decision.events.map((event, index) =>
      toNewEvent(userListDecider, stream, event, meta, index),
    );
    await appendWithRetry(deps.ledger, drafts, { stream, version }).catch(throwRefusal);
    state = decision.events.reduce(userListDecider.evolve, state);
    version = state.version;
  }
  await awaitReadModels(deps);
}
