/**
 * The calls that `web` uses to decrypt archived messages, one at a time. They run in a worker of their own, so a message that
 * crashes it does not affect mail in transit. A message may be larger than an IPC frame, so it is sent in chunks.
 *
 * Errors: `unavailable` if a process that decryption needs is down, or if chunks were lost in a restart.
 */

import type { ArchiveJob, ArchiveResult } from '#node/mail/pipeline/contracts/archive-job.ts';
import { type ArchiveClient, CHUNK_BYTES } from '#node/mail/protect/port/archive-calls.ts';
import type { WorkerPool } from '#node/mail/workers/worker-pool.ts';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';

/** After this, the worker ends and the last message is dropped from memory. */
const IDLE_TIMEOUT_MS = 60_000;

const unavailableError = (message: string, subcode?: ErrorSubcode): Error =>
  Object.assign(new Error(message), { code: 'unavailable', subcode });

export function createArchiveCalls(createPool: () => WorkerPool<ArchiveJob, ArchiveResult>): {
  readonly calls: ArchiveClient;
  stop(): Promise<void>;
} {
  let pool: WorkerPool<ArchiveJob, ArchiveResult> | null = null;
  let chunks: Uint8Array[] = [];
  let decrypted: Uint8Array | null = null;
  async function stop(): Promise<void> {
    const stopping = pool?.stop();
    pool = null;
    chunks = [];
    decrypted = null;
    await stopping;
  }
  const idleTimer = setTimeout(() => {
    if (pool?.runningJobs) idleTimer.refresh();
    else void stop();
  }, IDLE_TIMEOUT_MS).unref();
  const calls: ArchiveClient = {
    async putArchived({ at, chunk }) {
      idleTimer.refresh();
      chunks = [...(at === 0 ? [] : chunks), Buffer.from(chunk)];
      return null;
    },
    async decryptArchived({ sizeBytes, ...job }) {
      const archived = Buffer.concat(chunks.splice(0));
      decrypted = null;
      if (archived.length !== sizeBytes) throw unavailableError('a piece of the message is missing');
      pool ??= createPool();
      const result = await pool.run({ ...job, archived }, 'shared');
      idleTimer.refresh();
      if (result.kind === 'deferred' && !result.isUncertain)
        throw unavailableError(result.reason, result.subcode);
      if (result.kind !== 'done')
        return { facts: { outcome: 'failed', notes: [result.reason] }, sizeBytes: null };
      decrypted = result.report.decrypted;
      return { facts: result.report.facts, sizeBytes: decrypted?.length ?? null };
    },
    async getDecrypted({ at }) {
      if (decrypted === null) throw unavailableError('the decrypted message is gone');
      return decrypted.subarray(at, at + CHUNK_BYTES);
    },
  };
  return { calls, stop };
}
