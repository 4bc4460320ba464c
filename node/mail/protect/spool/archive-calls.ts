/**
 * The calls with which `web` has archived messages decrypted, one at a time. They run in a worker of their own, so a message that
 * crashes it does not affect mail in transit. A message may be larger than a frame, so it is sent in chunks.
 *
 * Errors: `unavailable` if a process that decryption needs is down, or if chunks were lost in a restart.
 */

import type {
  ArchivedMessageFacts,
  ArchiveJob,
  ArchiveResult,
} from '#node/mail/pipeline/later/archived-message.ts';
import type { WorkerPool } from '#node/mail/workers/worker-pool.ts';

const CHUNK_BYTES = 16 * 1024 * 1024;
/** After this, the worker ends and the last message is dropped from memory. */
const IDLE_TIMEOUT_MS = 60_000;

export interface ArchiveClient {
  /** `offset: 0` begins a new message. */
  putArchived(request: { at: number; chunk: Uint8Array }): Promise<null>;
  /** `sizeBytes` is null if nothing was decrypted. */
  decryptArchived(
    request: Omit<ArchiveJob, 'archived'> & { sizeBytes: number },
  ): Promise<{ facts: ArchivedMessageFacts; sizeBytes: number | null }>;
  getDecrypted(request: { at: number }): Promise<Uint8Array>;
}

const unavailableError = (message: string): Error =>
  Object.assign(new Error(message), { code: 'unavailable' });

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
      if (result.kind === 'deferred' && !result.isUncertain) throw unavailableError(result.reason);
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

/** The caller's side. Calls must not overlap. A result larger than `bytesMax` is reported as failed. */
export async function decryptInChunks(
  calls: ArchiveClient,
  { archived, ...job }: ArchiveJob,
  bytesMax: number,
): Promise<ArchiveResult> {
  for (let offset = 0; offset === 0 || offset < archived.length; offset += CHUNK_BYTES)
    await calls.putArchived({ at: offset, chunk: archived.subarray(offset, offset + CHUNK_BYTES) });
  const { facts, sizeBytes } = await calls.decryptArchived({ ...job, sizeBytes: archived.length });
  if (sizeBytes === null) return { facts, decrypted: null };
  if (sizeBytes > bytesMax)
    return { facts: { ...facts, outcome: 'failed', notes: ['too large once decrypted'] }, decrypted: null };
  const chunks: Uint8Array[] = [];
  for (let offset = 0; offset < sizeBytes; offset += CHUNK_BYTES)
    chunks.push(Buffer.from(await calls.getDecrypted({ at: offset })));
  return { facts, decrypted: Buffer.concat(chunks) };
}
