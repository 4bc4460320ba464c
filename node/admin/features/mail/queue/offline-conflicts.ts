/**
 * Follows up the merge of an offline journal, and reports its conflicts (docs/development/adr/0026-offline-operation.md).
 *
 * During a partition, both sides can have a message. One that was deleted or bounced offline on another gateway is
 * therefore removed here too. If it has already been delivered here, only this gateway's traces show that conflict.
 * One that was put on hold there is put on hold here. The same applies to a merge of diverged events.
 */
import { randomUUID } from 'node:crypto';
import { MINUTE_MS, SECOND_MS } from '#domain/kernel/time-units.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { loadOperatorActions, type OperatorActions } from '#node/cluster/shadow/owner/operator-actions.ts';
import type { MessageRecords } from '#node/history/traces/model/trace-records.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import { ROWS_MAX } from '#node/history/traces/queries/trace-query.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { OfflineMerge } from '#projections/offline-merges.ts';
import type { LocalQueue } from './local-queue.ts';
import { createMergedHolds, type MergedHolds, watchMissedHolds } from './merged-holds.ts';

const POLL_MS = 2 * SECOND_MS;
const FOLLOW_UP_MS = 5 * MINUTE_MS; // Outlasts a delivery or a handover that was in progress at the merge.
const LATE_POLL_MS = MINUTE_MS; // Applies after FOLLOW_UP_MS, because each run lists the whole queue.
const LISTED_MAX = 10;

interface ConflictDeps extends Pick<ServiceDeps, 'layout' | 'ledger' | 'models' | 'settings' | 'nowMs'> {
  readonly queue: Pick<LocalQueue, 'list' | 'applyRemovals' | 'applyHolds'>;
  readonly traces: Pick<LocalTraces, 'handleQuery'>;
}

interface FollowUp {
  /** Postponed while a message has yet to be put on hold. */
  untilMs: number;
  ranAtMs: number;
  /** By spool id. */
  readonly removals: ReadonlyMap<string, OperatorActions>;
  deliveredIds: readonly string[];
  readonly holds: MergedHolds;
  readonly listMissedHolds: ReturnType<typeof watchMissedHolds>;
}

export interface OfflineConflicts {
  readonly job: Job;
  alerts(): Alert[];
}

export function watchOfflineConflicts(deps: ConflictDeps): OfflineConflicts {
  const { ledger, models, settings, queue, traces, nowMs } = deps;
  /** By the position of the merge. */
  const followUps = new Map<bigint, FollowUp>();

  async function beginFollowUp({ removedIds }: OfflineMerge): Promise<FollowUp> {
    const removals = new Map<string, OperatorActions>();
    for (const id of removedIds) removals.set(id, await loadOperatorActions(ledger, id));
    return {
      untilMs: nowMs() + FOLLOW_UP_MS,
      ranAtMs: 0,
      removals,
      deliveredIds: [],
      holds: createMergedHolds(queue),
      listMissedHolds: watchMissedHolds(deps.layout),
    };
  }

  async function run(): Promise<void> {
    const merges = models.offlineMerges.listRecent(nowMs());
    for (const position of followUps.keys())
      if (!merges.some((merge) => merge.position === position)) followUps.delete(position);
    for (const merge of merges) {
      if (merge.gateway === settings.node || merge.removedIds.length + merge.holdChanges.length === 0)
        continue;
      const followUp = followUps.get(merge.position) ?? (await beginFollowUp(merge));
      followUps.set(merge.position, followUp);
      // A message that could not be removed can still be delivered hours later.
      const isLate = nowMs() > followUp.untilMs;
      if (isLate && nowMs() - followUp.ranAtMs < LATE_POLL_MS) continue;
      followUp.ranAtMs = nowMs();
      const actor = { actor: 'system', reason: merge.origin, requestId: randomUUID(), atMs: nowMs() };
      await queue.applyRemovals(followUp.removals, actor);
      if (isLate) await followUp.holds.recount(merge);
      else if (!(await followUp.holds.apply(merge, actor))) followUp.untilMs = nowMs() + FOLLOW_UP_MS;
      const delivered = await findDelivered(traces, followUp.removals);
      followUp.deliveredIds = [...new Set([...delivered, ...(await followUp.listMissedHolds(merge))])];
    }
  }

  function listAlerts({ gateway, position, conflicts }: OfflineMerge): Alert[] {
    const alerts = [...Map.groupBy(conflicts, ({ kind }) => kind)].map(([kind, group]) =>
      createAlert('amber', 'offline-conflict', {
        name: `${kind} ${position}`,
        context: kind,
        gateway,
        number: group.length,
        events: formatList(group.map((conflict) => conflict.position)),
      }),
    );
    const raise = (code: 'removed-but-delivered' | 'held-after-merge', ids: readonly string[] = []): void => {
      const facts = { name: String(position), gateway, count: ids.length, ids: formatList(ids) };
      if (ids.length > 0) alerts.push(createAlert('amber', code, facts));
    };
    const followUp = followUps.get(position);
    raise('removed-but-delivered', followUp?.deliveredIds);
    raise('held-after-merge', followUp?.holds.listIds());
    return alerts;
  }

  return {
    job: { name: 'follow up offline changes', intervalMs: POLL_MS, runAtStart: true, detached: true, run },
    alerts: () => models.offlineMerges.listRecent(nowMs()).flatMap(listAlerts),
  };
}

const formatList = (items: readonly string[]): string =>
  [...items.slice(0, LISTED_MAX), ...(items.length > LISTED_MAX ? ['…'] : [])].join(', ');

/** The messages that this gateway has delivered to a recipient for whom they were removed. */
async function findDelivered(
  traces: ConflictDeps['traces'],
  removals: FollowUp['removals'],
): Promise<string[]> {
  const ids = [...removals.keys()];
  const delivered: string[] = [];
  for (let offset = 0; offset < ids.length; offset += ROWS_MAX) {
    const { sources } = await traces.handleQuery({
      ask: 'parts',
      spoolIds: ids.slice(offset, offset + ROWS_MAX),
    });
    for (const { spoolId, parts } of sources.find((source) => source.of === null)?.mails ?? []) {
      const actions = removals.get(spoolId);
      if (actions && wasDelivered(parts, actions)) delivered.push(spoolId);
    }
  }
  return delivered;
}

function wasDelivered({ decided, sent }: MessageRecords, { deleted, bounced }: OperatorActions): boolean {
  const removed = new Set([...deleted, ...bounced]);
  const copies = (decided?.recipients ?? []).flatMap(({ recipient, copies: all }) =>
    all.filter(({ deliverTo }) => removed.has(recipient) || removed.has(deliverTo)),
  );
  // A record without recipients applies to all recipients of the copy.
  return sent.some(
    ({ event, queueId, recipients }) =>
      event === 'delivered' &&
      copies.some(
        (copy) =>
          copy.queueId === queueId && (recipients.length === 0 || recipients.includes(copy.deliverTo)),
      ),
  );
}
