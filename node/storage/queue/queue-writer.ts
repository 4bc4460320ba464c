/**
 * Writes outgoing messages to the queue, sealed to the sending process and durable when `write` resolves.
 *
 * Each copy is written to `incoming` and synced. Only when all copies of a message are there are they renamed into
 * `ready`, so a message that fails halfway has not started to leave and is not sent again on every retry. One fsync of
 * that folder covers all copies and all concurrent messages. A copy whose file already exists is left alone (see
 * `buildQueueId`).
 * Errors: `QueueWriteError` with `queue-full` or `unavailable` (retry later), or `queue-broken` (a failed sync, which
 * needs an operator). Some copies may be queued by then; writing them all again is safe.
 */

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { FolderSync } from '#node/storage/spool/folder-sync.ts';
import { pooledRandomBytes } from '#node/storage/spool/random-pool.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import { SpareFiles } from '#node/storage/spool/spare-files.ts';
import { writeChunksSync } from '#node/storage/spool/write-chunks.ts';
import { writeWithDsync } from '#node/storage/spool/write-with-dsync.ts';
import { createAndSync } from './create-and-sync.ts';
import { type QueueHeader, queueFileName } from './queue-header.ts';

const WRITE_BYTES = 256 * 1024; // Messages up to this size are sealed and written in one go; larger ones in writes of this size.
const CONCURRENT_WRITES_MAX = 32; // Per message, since each holds a descriptor and its sealed bytes. Eight per thread of the pool.
const PUBLIC_KEY_BYTES = 32;

export class QueueWriteError extends Error {
  readonly code: 'queue-full' | 'unavailable' | 'queue-broken';
  constructor(code: QueueWriteError['code'], message: string) {
    super(message);
    this.name = 'QueueWriteError';
    this.code = code;
  }
}

export interface QueueCopy {
  readonly header: QueueHeader;
  /** The message's bytes, with CRLF line endings and no dot-stuffing. Iterated once, before `write` resolves. */
  readonly chunks: Iterable<Uint8Array>;
}

/** A copy on stable storage, under a name that the sender ignores. */
interface StagedFile {
  readonly path: string;
  readonly target: string;
}

export interface QueueWriter {
  /** Queues all copies with one folder sync. Resolves when they are on stable storage. */
  write(copies: readonly QueueCopy[]): Promise<void>;
  close(): Promise<void>;
}

/** The queue's folders and public key must exist. The sending process creates them at its first start. */
export function createQueueWriter(layout: Layout): QueueWriter {
  const publicKey = readFileSync(layout.queuePublicKey);
  if (publicKey.length !== PUBLIC_KEY_BYTES) throw new Error(`${layout.queuePublicKey} is not a public key`);
  mkdirSync(layout.queueIncoming, { recursive: true, mode: FOLDER_MODE });
  const spares = new SpareFiles(layout.queueSpare);
  const writerId = pooledRandomBytes(4).toString('hex');
  let serial = 0;
  let readyFolderSync: Promise<FolderSync> | null = null;

  /** Returns null if the copy is already queued. */
  async function stageCopy(copy: QueueCopy): Promise<StagedFile | null> {
    const target = `${layout.queueReady}/${queueFileName(copy.header.queueId)}`;
    if (existsSync(target)) return null;
    const path = `${layout.queueIncoming}/${copy.header.queueId}.${writerId}-${serial++}.tmp`;
    const sealer = new Sealer(publicKey);
    const chunks = copy.chunks[Symbol.iterator]();
    const start = readLeadingChunks(chunks);
    if (start.isComplete)
      await writeWithDsync(path, Buffer.concat(sealer.sealAll(copy.header, start.buffered)), spares);
    else await createAndSync(path, (fd) => writeLarge(fd, sealer, copy.header, start.buffered, chunks));
    return { path, target };
  }

  async function stageCopies(copies: readonly QueueCopy[]): Promise<StagedFile[]> {
    const written: StagedFile[] = [];
    for (let first = 0; first < copies.length; first += CONCURRENT_WRITES_MAX) {
      const batch = copies.slice(first, first + CONCURRENT_WRITES_MAX);
      const results = await Promise.allSettled(batch.map(stageCopy));
      for (const result of results)
        if (result.status === 'fulfilled' && result.value) written.push(result.value);
      const failed = results.find((result) => result.status === 'rejected');
      if (!failed) continue;
      for (const staged of written) rmSync(staged.path, { force: true });
      throw failed.reason;
    }
    return written;
  }

  return {
    async write(copies) {
      try {
        readyFolderSync ??= FolderSync.open(layout.queueReady, spares);
        const folder = await readyFolderSync.catch((error) => {
          readyFolderSync = null;
          throw error;
        });
        // Fail early if the sync service is down. Otherwise `send` would queue another bounce with each retry.
        if (process.permission) await folder.sync();
        for (const staged of await stageCopies(copies)) renameSync(staged.path, staged.target);
        await folder.sync();
      } catch (error) {
        throw toWriteError(error as NodeJS.ErrnoException);
      }
    },
    async close() {
      await (await readyFolderSync)?.close();
      readyFolderSync = null;
    },
  };
}

export interface SystemQueuePorts {
  readonly layout: Layout;
  /** Also keeps a copy on another gateway (node/mail/protect/spool/system-queue.ts). */
  readonly systemQueue?: Pick<QueueWriter, 'write'> | undefined;
}

/** Queues entries that the gateway has generated outside the pipeline. */
export async function writeSystemEntries(
  { layout, systemQueue }: SystemQueuePorts,
  copies: readonly QueueCopy[],
): Promise<void> {
  if (systemQueue) return systemQueue.write(copies);
  const queue = createQueueWriter(layout);
  try {
    await queue.write(copies);
  } finally {
    await queue.close();
  }
}

/** Reads a whole small message, or the start of a large one. */
function readLeadingChunks(chunks: Iterator<Uint8Array>): { buffered: Uint8Array[]; isComplete: boolean } {
  const buffered: Uint8Array[] = [];
  for (let bufferedBytes = 0; bufferedBytes <= WRITE_BYTES;) {
    const next = chunks.next();
    if (next.done) return { buffered, isComplete: true };
    buffered.push(next.value);
    bufferedBytes += next.value.length;
  }
  return { buffered, isComplete: false };
}

function writeLarge(
  fd: number,
  sealer: Sealer,
  header: QueueHeader,
  first: readonly Uint8Array[],
  rest: Iterator<Uint8Array>,
): void {
  let sealed = sealer.begin(header);
  let sealedBytes = 0;
  const seal = (piece: Uint8Array): void => {
    for (const part of sealer.push(piece)) {
      sealed.push(part);
      sealedBytes += part.length;
    }
    if (sealedBytes < WRITE_BYTES) return;
    writeChunksSync(fd, sealed);
    sealed = [];
    sealedBytes = 0;
  };
  for (const piece of first) seal(piece);
  for (let next = rest.next(); !next.done; next = rest.next()) seal(next.value);
  writeChunksSync(fd, [...sealed, ...sealer.end()]);
}

function toWriteError(error: NodeJS.ErrnoException): Error {
  if (error.code === 'ENOSPC' || error.code === 'EDQUOT') {
    return new QueueWriteError('queue-full', 'no space left for the queue');
  }
  if (error.code === 'EIO' || error.code === 'EROFS') {
    return new QueueWriteError('queue-broken', `the queue cannot be written: ${error.code}`);
  }
  if (error.code === 'disconnected') {
    return new QueueWriteError('unavailable', `the queue cannot be synced: ${error.message}`);
  }
  return error;
}
