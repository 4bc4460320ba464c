/**
 * The calls with which `web` has archived messages decrypted, one at a time. They run in a worker of their own, so a message that
 * crashes it does not affect mail in transit. A message may be larger than a frame, so it travels in pieces.
 *
 * Errors: `unavailable` if a process that decryption needs is down, or if pieces were lost in a restart.
 */

import type { ArchivedMessageFacts, ArchiveJob, ArchiveResult } from '../pipeline/later/archived-message.ts';
import type { WorkerPool } from '../workers/worker-pool.ts';

const PIECE_BYTES = 16 * 1024 * 1024;
/** After this, the worker ends and the last message is dropped from memory. */
const IDLE_MS = 60_000;

export interface ArchiveCalls {
  /** `at: 0` begins a new message. */
  putArchived(request: { at: number; piece: Uint8Array }): Promise<null>;
  /** `sizeBytes` is null if nothing was decrypted. */
  decryptArchived(
    request: Omit<ArchiveJob, 'archived'> & { sizeBytes: number },
  ): Promise<{ facts: ArchivedMessageFacts; sizeBytes: number | null }>;
  getDecrypted(request: { at: number }): Promise<Uint8Array>;
}

const unavailable = (message: string): Error => Object.assign(new Error(message), { code: 'unavailable' });

export function archiveCalls(newPool: () => WorkerPool<ArchiveJob, ArchiveResult>): {
  readonly calls: ArchiveCalls;
  stop(): Promise<void>;
} {
  let pool: WorkerPool<ArchiveJob, ArchiveResult> | null = null;
  let pieces: Uint8Array[] = [];
  let decrypted: Uint8Array | null = null;
  async function stop(): Promise<void> {
    const stopping = pool?.stop();
    [pool, pieces, decrypted] = [null, [], null];
    await stopping;
  }
  const idle = setTimeout(() => (pool?.busy ? idle.refresh() : void stop()), IDLE_MS).unref();
  const calls: ArchiveCalls = {
    async putArchived({ at, piece }) {
      idle.refresh();
      pieces = [...(at === 0 ? [] : pieces), Buffer.from(piece)];
      return null;
    },
    async decryptArchived({ sizeBytes, ...job }) {
      const archived = Buffer.concat(pieces.splice(0));
      decrypted = null;
      if (archived.length !== sizeBytes) throw unavailable('a piece of the message is missing');
      pool ??= newPool();
      const result = await pool.run({ ...job, archived }, 'together');
      idle.refresh();
      if (result.kind === 'later' && !result.doubtful) throw unavailable(result.reason);
      if (result.kind !== 'done')
        return { facts: { outcome: 'failed', notes: [result.reason] }, sizeBytes: null };
      ({ decrypted } = result.report);
      return { facts: result.report.facts, sizeBytes: decrypted?.length ?? null };
    },
    async getDecrypted({ at }) {
      if (decrypted === null) throw unavailable('the decrypted message is gone');
      return decrypted.subarray(at, at + PIECE_BYTES);
    },
  };
  return { calls, stop };
}

/** The caller's side. Calls must not overlap. Of a result larger than `bytesMax`, only the facts are returned. */
export async function decryptThrough(
  calls: ArchiveCalls,
  { archived, ...job }: ArchiveJob,
  bytesMax: number,
): Promise<ArchiveResult> {
  for (let at = 0; at === 0 || at < archived.length; at += PIECE_BYTES)
    await calls.putArchived({ at, piece: archived.subarray(at, at + PIECE_BYTES) });
  const { facts, sizeBytes } = await calls.decryptArchived({ ...job, sizeBytes: archived.length });
  if (sizeBytes === null) return { facts, decrypted: null };
  if (sizeBytes > bytesMax)
    return { facts: { ...facts, outcome: 'failed', notes: ['too large once decrypted'] }, decrypted: null };
  const pieces: Uint8Array[] = [];
  for (let at = 0; at < sizeBytes; at += PIECE_BYTES)
    pieces.push(Buffer.from(await calls.getDecrypted({ at })));
  return { facts, decrypted: Buffer.concat(pieces) };
}
