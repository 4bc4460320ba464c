/**
 * Synchronises each directory periodically, on one gateway of the cluster. An unreachable directory is retried with
 * backoff up to the normal interval, and its last known data stays in effect. The condition `silent` means unreachable.
 */
import { randomUUID } from 'node:crypto';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { Directory, DirectoryCondition, DirectorySettings } from '#domain/users/directories.ts';
import { describeDirectoryFailure } from '#node/admin/features/users/directory/read-server.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { FetchFailure } from '#node/platform/fetch/port.ts';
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
  const { models, ledger, nowMs } = deps;
  const schedules = new Map<string, Schedule>();
  let hasReadNames = false;

  return async () => {
    const started = models.directories.all().filter(({ isStarted }) => isStarted);
    if (started.length === 0 || !(await deps.isLeader()) || !(await ledger.status()).writable) return;
    // Certificate orders at a newly connected CA wait for the users' given names and surnames, so sync at once.
    const needsNames = needsPersonalNames(models);
    if (needsNames && !hasReadNames) schedules.clear();
    hasReadNames = needsNames;
    for (const directory of started) {
      const { name } = directory.settings;
      const schedule = currentSchedule(schedules.get(name), directory.settings, nowMs());
      if (nowMs() < dueTime(directory, schedule)) continue;
      schedules.set(name, { ...schedule, dueMs: nowMs() + MINUTE_MS }); // Delays the retry if recording fails.
      schedules.set(name, await syncDirectory(deps, schedule));
    }
  };
}

function currentSchedule(last: Schedule | undefined, settings: DirectorySettings, nowMs: number): Schedule {
  if (last?.settings === settings) return last;
  return { settings, dueMs: 0, failures: 0, lastSuccessMs: last?.lastSuccessMs ?? nowMs };
}

function dueTime({ condition }: Directory, { dueMs, failures, lastSuccessMs }: Schedule): number {
  // A manual sync found it unreachable. Retry early, so that the warning does not linger after it recovers.
  const shouldRecheck = condition.kind === 'silent' && failures === 0;
  return shouldRecheck ? Math.min(dueMs, lastSuccessMs + MINUTE_MS) : dueMs;
}

async function syncDirectory(deps: SyncJobDeps, previous: Schedule): Promise<Schedule> {
  const { readScheduler } = deps;
  const { settings } = previous;
  const { name } = settings;
  const actor: Actor = {
    actor: `node/${deps.settings.node}`,
    reason: `directory ${name}`,
    requestId: randomUUID(),
    atMs: deps.nowMs(),
  };
  // Any error counts as unreachable, because users and lists go stale whatever the cause.
  const result = await readScheduler
    .enqueue(() => synchronise(deps, name, false, actor))
    .catch((error: Error): SyncResult => {
      return { kind: 'unreachable', failure: { kind: 'failed', detail: error.message } };
    });
  if (result.kind === 'unreachable') return backOff(deps, previous, result.failure, actor);
  readScheduler.recordRead(name, actor.atMs);
  const condition: DirectoryCondition =
    result.kind === 'done'
      ? conditionAfterSync(result.preview)
      : { kind: 'halted', reasons: result.preview.halts };
  await recordCondition(deps, name, condition, actor);
  const dueMs = actor.atMs + settings.everyMinutes * MINUTE_MS;
  return { settings, dueMs, failures: 0, lastSuccessMs: actor.atMs };
}

async function backOff(
  deps: SyncJobDeps,
  previous: Schedule,
  failure: FetchFailure,
  actor: Actor,
): Promise<Schedule> {
  const { nowMs, log } = deps;
  const { name, everyMinutes } = previous.settings;
  const failures = previous.failures + 1;
  const why = describeDirectoryFailure(failure).message.slice(0, CONDITION_CHARS_MAX);
  log.warn({ directory: name, why }, 'directory is not responding');
  if (failures >= FAILURES_BEFORE_REPORT)
    await recordCondition(deps, name, { kind: 'silent', since: previous.lastSuccessMs, why }, actor);
  const pauseMs = Math.min(everyMinutes, 2 ** (failures - 1)) * MINUTE_MS;
  const dueMs = Math.max(nowMs() + pauseMs, computeRetryTime(nowMs(), failure.retryAtMs));
  return { ...previous, failures, dueMs };
}
