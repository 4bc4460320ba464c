/**
 * Deletes this gateway's records of past mail when their retention period ends: at each start, and then hourly
 * (docs/development/adr/0037-history-replication-and-retention.md).
 */

import { join } from 'node:path';
import type { Lock } from '#domain/kernel/lock.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { listLocalMessages } from '#node/cluster/shadow/owner/local-messages.ts';
import type { ClockMonitor } from '#node/platform/clock/clock-watch.ts';
import { createRetentionClock } from '#node/platform/clock/retention-clock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { expireRecords } from '#node/storage/decisions/record-writer.ts';
import { listDecisionFolders } from '#node/storage/history/copy-layout.ts';
import { expireQueueJournal } from '#node/storage/queue/scrub-journal.ts';
import type { TraceExpiry } from '#node/storage/trace/expiry.ts';

export interface ExpiringStore {
  expire(expiry: TraceExpiry): void | Promise<void>;
}

export type RetentionStatus =
  | { readonly kind: 'working' }
  /** The clock has jumped, so nothing is deleted for a while. */
  | { readonly kind: 'paused'; readonly untilMs: number }
  | { readonly kind: 'failed'; readonly reason: string };

interface RetentionDeps extends Pick<ProcessContext, 'layout' | 'settings'> {
  readonly nowMs: () => number;
  readonly clock: Pick<ClockMonitor, 'uncertainty'>;
  readonly traces: ExpiringStore;
  /** The counts for reports. */
  readonly tally: ExpiringStore;
  readonly alertMonitor: ExpiringStore;
  /** The journals of interrupted imports. */
  readonly imports: ExpiringStore;
  /** Shared with erasures, which edit the same files. */
  readonly removalLock: Lock;
}

export interface Retention {
  /** Cheap unless a pass is due. */
  poll(signal: AbortSignal): Promise<void>;
  /** The limits of the latest pass; 0 before the first. Copies from other gateways must not bring back older records. */
  expiredBeforeMs(): { readonly traces: number; readonly decisions: number };
  status(): RetentionStatus;
}

export function createRetention(deps: RetentionDeps): Retention {
  const { layout, settings, traces, tally, alertMonitor, imports } = deps;
  const clock = createRetentionClock(join(layout.web, 'retention-clock.json'));
  let lastPassMs = Number.NEGATIVE_INFINITY;
  let problem: string | null = null;
  let expiredBeforeMs = { traces: 0, decisions: 0 };

  async function expire(nowMs: number, signal: AbortSignal): Promise<void> {
    const { tracesKeptDays, decisionsKeptDays } = settings.protect;
    const expiry: TraceExpiry = {
      nowMs,
      beforeMs: Math.max(0, nowMs - tracesKeptDays * DAY_MS),
      pendingSpoolIds: await listWaitingMessages(layout),
      freeBytesMin: 2 * settings.receive.freeBytesMin,
    };
    const decisions = decisionsKeptDays === 0 ? Number.POSITIVE_INFINITY : nowMs - decisionsKeptDays * DAY_MS;
    expiredBeforeMs = { traces: expiry.beforeMs, decisions };
    const steps = [
      ...listDecisionFolders(layout).map((folder) => () => expireRecords(folder, decisions)),
      () => imports.expire(expiry),
      () => alertMonitor.expire(expiry),
      () => expireQueueJournal(layout, expiry.beforeMs),
      () => tally.expire(expiry), // Before the journals, because it first counts their new lines.
      () => traces.expire(expiry),
    ];
    const errors: unknown[] = [];
    for (const step of steps) {
      if (signal.aborted) return;
      try {
        await step();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0 && !signal.aborted) throw errors[0];
  }

  return {
    async poll(signal) {
      try {
        const clockMs = deps.nowMs();
        const earliestMs = Math.floor(clockMs - (deps.clock.uncertainty()?.earlierMs ?? 0));
        if (!clock.allowsDeletion(clockMs) || Math.abs(earliestMs - lastPassMs) < HOUR_MS) return;
        lastPassMs = earliestMs;
        await deps.removalLock.run(() => expire(earliestMs, signal));
        problem = null;
      } catch (error) {
        problem = (error as Error).message;
        throw error;
      }
    },
    expiredBeforeMs: () => expiredBeforeMs,
    status() {
      const untilMs = clock.pausedUntilMs();
      if (untilMs !== null) return { kind: 'paused', untilMs };
      return problem === null ? { kind: 'working' } : { kind: 'failed', reason: problem };
    },
  };
}

/** Lists them twice, because one listing can miss a message that is moving. */
async function listWaitingMessages(layout: Layout): Promise<Set<string>> {
  const first = await listLocalMessages(layout);
  const second = await listLocalMessages(layout);
  return first.live.union(second.live);
}
