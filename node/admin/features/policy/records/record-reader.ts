/** Reads decision records in a separate thread per request, so that the admin server stays responsive. */

import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { workerPool } from '#node/mail/protect/workers/worker-pool.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';
import type { ReadLayout, RecordJob, RecordJobs } from './record-jobs.ts';

const MEMORY_MB = 1024; // Enough for a draft that changes 100,000 decisions.
const TIMEOUT_MS = 60_000; // Ten thousand messages take a few seconds.

export interface RecordReader {
  /** Rejects with `AdminRefusal` if the records cannot be read now. */
  run<Name extends keyof RecordJobs>(name: Name, params: RecordJobs[Name][0]): Promise<RecordJobs[Name][1]>;
  stop(): Promise<void>;
}

export function recordReader({ decisions, keysDecisionsSocket }: Layout): RecordReader {
  const pool = workerPool<RecordJob, unknown>({
    entry: new URL('./records-worker.ts', import.meta.url),
    workers: 0, // No idle workers.
    perWorkerMax: 1,
    memoryMb: MEMORY_MB,
    timeoutMs: TIMEOUT_MS,
    workerData: { decisions, keysDecisionsSocket } satisfies ReadLayout,
    answer: async () => null,
  });
  const oneAtATime = concurrencyLimit(1); // Each may need a lot of memory.
  return {
    async run(name, params) {
      const result = await oneAtATime(() => pool.run({ do: name, params } as RecordJob, 'alone'));
      if (result.kind === 'done') return result.report as never;
      throw new AdminRefusal('unavailable', `The decision records cannot be read: ${result.reason}`);
    },
    stop: () => pool.stop(),
  };
}
