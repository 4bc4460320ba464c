/**
 * The calls that `web` uses to decrypt archived messages, one at a time. A message may be larger than an IPC frame, so it is
 * sent in chunks.
 *
 * Errors: `unavailable` if a process that decryption needs is down, or if chunks were lost in a restart.
 */

import type {
  ArchivedMessageFacts,
  ArchiveJob,
  ArchiveResult,
} from '#node/mail/pipeline/contracts/archive-job.ts';

export const CHUNK_BYTES = 16 * 1024 * 1024;

export interface DecryptRequest extends Omit<ArchiveJob, 'archived'> {
  /** The total size of the chunks that were sent. */
  readonly sizeBytes: number;
}

export interface DecryptResponse {
  readonly facts: ArchivedMessageFacts;
  /** Null if nothing was decrypted. */
  readonly sizeBytes: number | null;
}

export interface ArchiveClient {
  /** `at` is the chunk's offset; 0 begins a new message. */
  putArchived(request: { at: number; chunk: Uint8Array }): Promise<null>;
  decryptArchived(request: DecryptRequest): Promise<DecryptResponse>;
  getDecrypted(request: { at: number }): Promise<Uint8Array>;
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
