/** Reads decision records in a separate thread per request, so that the admin server stays responsive. */

import { Lock } from '#domain/kernel/lock.ts';
import { createWorkerPool } from '#node/mail/workers/worker-pool.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type Request, type Result, rejectUnknownMethod } from '#node/platform/ipc/port.ts';
import type { ReadLayout, RecordJob, RecordJobs } from './record-jobs.ts';

const MEMORY_MB = 1024; // Enough for a draft that changes 100,000 decisions.
const TIMEOUT_MS = 60_000; // Ten thousand messages take a few seconds.

export type RecordReader = ReturnType<typeof createRecordReader>;

/** Builds the error for a failed job, so that the caller chooses its type and wording. */
export type UnreadableRecordsError = (detail: string) => Error;

export function createRecordReader(
  { decisions, historyCopies, decisionsPublicKey, keysDecisionsSocket }: Layout,
  unreadableRecordsError: UnreadableRecordsError,
) {
  const pool = createWorkerPool<RecordJob, unknown>({
    entry: new URL('./records-worker.ts', import.meta.url),
    workers: 0, // No idle workers.
    perWorkerMax: 1,
    memoryMb: MEMORY_MB,
    timeoutMs: TIMEOUT_MS,
    workerData: { decisions, historyCopies, decisionsPublicKey, keysDecisionsSocket } satisfies ReadLayout,
    onRequest: rejectUnknownMethod,
  });
  const lock = new Lock(); // One job at a time, since each may need a lot of memory.
  return {
    /** Rejects with `unreadableRecordsError` if the records cannot be read now. */
    async run<Name extends keyof RecordJobs>(name: Name, params: Request<RecordJobs[Name]>) {
      const result = await lock.run(() => pool.run({ method: name, params } as RecordJob, 'dedicated'));
      if (result.kind === 'done') return result.report as Result<RecordJobs[Name]>;
      throw unreadableRecordsError(result.reason);
    },
    stop: () => pool.stop(),
  };
}
