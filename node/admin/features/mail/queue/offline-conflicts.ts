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
import type { Removals } from './merged-actions.ts';
import { MergedHolds, MissedHolds } from './merged-holds.ts';

const POLL_MS = 2 * SECOND_MS;
const FOLLOW_UP_MS = 5 * MINUTE_MS; // Outlasts a delivery or a handover that was in progress at the merge.
const LATE_POLL_MS = MINUTE_MS; // Applies after FOLLOW_UP_MS, because each run lists the whole queue.
const LISTED_MAX = 10;

interface ConflictDeps extends Pick<ServiceDeps, 'layout' | 'ledger' | 'models' | 'settings' | 'nowMs'> {
  readonly queue: Pick<LocalQueue, 'list' | 'applyRemovals' | 'applyHolds'>;
  readonly traces: Pick<LocalTraces, 'handleQuery'>;
}

export interface OfflineConflicts {
  readonly job: Job;
  alerts(): Alert[];
}

export function watchOfflineConflicts(deps: ConflictDeps): OfflineConflicts {
  const { models, settings, nowMs } = deps;
  /** By the position of the merge. */
  const followUps = new Map<bigint, FollowUp>();

  async function run(): Promise<void> {
    const merges = models.offlineMerges.listRecent(nowMs());
    for (const position of followUps.keys())
      if (!merges.some((merge) => merge.position === position)) followUps.delete(position);
    for (const merge of merges) {
      if (merge.gateway === settings.node || merge.removedIds.length + merge.holdChanges.length === 0)
        continue;
      const followUp = followUps.get(merge.position) ?? new FollowUp(deps, await loadRemovals(deps, merge));
      followUps.set(merge.position, followUp);
      await followUp.runIfDue(merge);
    }
  }

  return {
    job: { name: 'follow up offline changes', intervalMs: POLL_MS, runAtStart: true, detached: true, run },
    alerts: () =>
      models.offlineMerges
        .listRecent(nowMs())
        .flatMap((merge) => listAlerts(merge, followUps.get(merge.position))),
  };
}

async function loadRemovals({ ledger }: ConflictDeps, { removedIds }: OfflineMerge): Promise<Removals> {
  const removals = new Map<string, OperatorActions>();
  for (const id of removedIds) removals.set(id, await loadOperatorActions(ledger, id));
  return removals;
}

/** Applies the removals and holds of one merge to this gateway's messages. */
class FollowUp {
  readonly #deps: ConflictDeps;
  readonly #removals: Removals;
  readonly #holds: MergedHolds;
  readonly #missedHolds: MissedHolds;
  /** Postponed while a message has yet to be put on hold. */
  #untilMs: number;
  #ranAtMs = 0;
  #deliveredIds: readonly string[] = [];

  constructor(deps: ConflictDeps, removals: Removals) {
    this.#deps = deps;
    this.#removals = removals;
    this.#holds = new MergedHolds(deps.queue);
    this.#missedHolds = new MissedHolds(deps.layout);
    this.#untilMs = deps.nowMs() + FOLLOW_UP_MS;
  }

  get deliveredIds(): readonly string[] {
    return this.#deliveredIds;
  }

  get onHoldIds(): readonly string[] {
    return this.#holds.listIds();
  }

  async runIfDue(merge: OfflineMerge): Promise<void> {
    const { queue, traces, nowMs } = this.#deps;
    // A message that could not be removed can still be delivered hours later.
    const isLate = nowMs() > this.#untilMs;
    if (isLate && nowMs() - this.#ranAtMs < LATE_POLL_MS) return;
    this.#ranAtMs = nowMs();
    const actor = { actor: 'system', reason: merge.origin, requestId: randomUUID(), atMs: nowMs() };
    await queue.applyRemovals(this.#removals, actor);
    if (isLate) await this.#holds.recount(merge);
    else if (!(await this.#holds.apply(merge, actor))) this.#untilMs = nowMs() + FOLLOW_UP_MS;
    const delivered = await findDelivered(traces, this.#removals);
    this.#deliveredIds = [...new Set([...delivered, ...(await this.#missedHolds.list(merge))])];
  }
}

function listAlerts({ gateway, position, conflicts }: OfflineMerge, followUp: FollowUp | undefined): Alert[] {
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
  raise('removed-but-delivered', followUp?.deliveredIds);
  raise('held-after-merge', followUp?.onHoldIds);
  return alerts;
}

const formatList = (items: readonly string[]): string =>
  [...items.slice(0, LISTED_MAX), ...(items.length > LISTED_MAX ? ['…'] : [])].join(', ');

/** The messages that this gateway has delivered to a recipient for whom they were removed. */
async function findDelivered(traces: ConflictDeps['traces'], removals: Removals): Promise<string[]> {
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
