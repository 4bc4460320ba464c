/**
 * Synchronises each directory periodically, on one gateway of the cluster. An unreachable directory is retried with
 * backoff up to the normal interval, and its last known data stays in effect. The condition `silent` means unreachable.
 */
import { randomUUID } from 'node:crypto';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { Directory, DirectoryCondition, DirectorySettings } from '#domain/users/directories.ts';
import { describeDirectoryFailure } from '#node/admin/features/users/directory/read-server.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { computeRetryTime } from '#node/platform/fetch/retry-after.ts';
import { needsPersonalNames } from './name-attributes.ts';
import { CONDITION_CHARS_MAX, conditionAfterSync, type PublishingDeps } from './publishing.ts';
import { type ReadScheduler, recordCondition, type SyncResult, synchronise } from './synchronise.ts';

const FAILURES_BEFORE_REPORT = 2; // A restarting domain controller is not worth an alert.

export interface SyncJobDeps extends PublishingDeps {
  readonly readScheduler: ReadScheduler;
  /** Whether this gateway is the one that runs the job. */
  readonly isLeader: () => Promise<boolean>;
}

interface Schedule {
  /** The settings last used. Changed settings are tried immediately, so that a wrong password does not go unnoticed for an hour. */
  readonly settings: DirectorySettings;
  readonly dueMs: number;
  readonly failures: number;
  readonly lastSuccessMs: number;
}

/** Synchronises the directories that are due. */
export function createDirectorySyncJob(deps: SyncJobDeps): () => Promise<void> {
  const { models, ledger, readScheduler, nowMs, log } = deps;
  const schedules = new Map<string, Schedule>();
  let hasReadNames = false;

  async function syncDirectory({ settings }: Directory, previous: Schedule): Promise<Schedule> {
    const { name, everyMinutes } = settings;
    const actor: Actor = {
      actor: `node/${deps.settings.node}`,
      reason: `directory ${name}`,
      requestId: randomUUID(),
      atMs: nowMs(),
    };
    const report = (condition: DirectoryCondition): Promise<void> =>
      recordCondition(deps, name, condition, actor);
    // Any error counts as unreachable, because users and lists go stale whatever the cause.
    const result = await readScheduler
      .enqueue(() => synchronise(deps, name, false, actor))
      .catch((error: Error): SyncResult => {
        return { kind: 'unreachable', failure: { kind: 'failed', detail: error.message } };
      });
    const intervalMs = everyMinutes * MINUTE_MS;
    if (result.kind === 'unreachable') {
      const failures = previous.failures + 1;
      const reason = describeDirectoryFailure(result.failure).message.slice(0, CONDITION_CHARS_MAX);
      log.warn({ directory: name, why: reason }, 'directory is not responding');
      if (failures >= FAILURES_BEFORE_REPORT)
        await report({ kind: 'silent', since: previous.lastSuccessMs, why: reason });
      const pauseMs = Math.min(intervalMs, MINUTE_MS * 2 ** (failures - 1));
      const dueMs = Math.max(nowMs() + pauseMs, computeRetryTime(nowMs(), result.failure.retryAtMs));
      return { ...previous, failures, dueMs };
    }
    readScheduler.recordRead(name, actor.atMs);
    await report(
      result.kind === 'done'
        ? conditionAfterSync(result.preview)
        : { kind: 'halted', reasons: result.preview.halts },
    );
    return { settings, dueMs: actor.atMs + intervalMs, failures: 0, lastSuccessMs: actor.atMs };
  }

  return async () => {
    const started = models.directories.all().filter(({ isStarted }) => isStarted);
    if (started.length === 0 || !(await deps.isLeader()) || !(await ledger.status()).writable) return;
    // Certificate orders at a newly connected CA wait for the users' given names and surnames, so sync at once.
    const needsNames = needsPersonalNames(models);
    if (needsNames && !hasReadNames) schedules.clear();
    hasReadNames = needsNames;
    for (const directory of started) {
      const { settings } = directory;
      const { name } = settings;
      const last = schedules.get(name) ?? { settings, dueMs: 0, failures: 0, lastSuccessMs: nowMs() };
      const schedule = last.settings === settings ? last : { ...last, settings, dueMs: 0, failures: 0 };
      // A manual sync found it unreachable. Retry early, so that the warning does not linger after it recovers.
      const shouldRecheck = directory.condition.kind === 'silent' && schedule.failures === 0;
      const dueMs = shouldRecheck
        ? Math.min(schedule.dueMs, schedule.lastSuccessMs + MINUTE_MS)
        : schedule.dueMs;
      if (nowMs() < dueMs) continue;
      schedules.set(name, { ...schedule, dueMs: nowMs() + MINUTE_MS }); // Delays the retry if recording fails.
      schedules.set(name, await syncDirectory(directory, schedule));
    }
  };
}
