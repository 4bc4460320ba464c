/**
 * Writes sealed decision records to disk and deletes them after the retention period.
 *
 * Durability: records are batched for BATCH_MS and never synced, so a crash loses the latest. The messages themselves
 * are stored elsewhere.
 * Errors: a write failure never stops or delays a message. `onError` is called once per run of failures, and records
 * are dropped until writing works again.
 * Limits: a file is closed after FILE_BYTES_MAX or FILE_SPAN_MS. It is deleted whole when that span has passed the
 * retention period, or when the total exceeds TOTAL_BYTES_MAX.
 */

import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { listRecordFiles, newRecordFileName, type RecordFile, RecordSealer } from './record-file.ts';

const BATCH_MS = 100; // Batches concurrent records without a delay that an operator would notice.
const BATCH_CHARS_MAX = 1024 * 1024;
const WAITING_CHARS_MAX = 32 * 1024 * 1024; // The backlog while the disk hangs. Further records are dropped.
const FILE_BYTES_MAX = 8 * 1024 * 1024; // A file is read whole; this is about 20,000 messages.
const FILE_SPAN_MS = 6 * HOUR_MS; // A record is deleted at most this long after its retention period ends.
const TOTAL_BYTES_MAX = 2 * 1024 * 1024 * 1024; // About five million messages.
const PRUNE_INTERVAL_MS = 10 * MINUTE_MS;
const ESTIMATED_COMPRESSION_RATIO = 4;

export interface RecordWriter {
  /** Writes one record. */
  write(line: string): void;
  /** Flushes and closes. Nothing may be written afterwards. */
  close(): Promise<void>;
}

export interface RecordWriterOptions {
  readonly folder: string;
  /** The path of the public key that records are sealed to. */
  readonly publicKeyPath: string;
  readonly nowMs: () => number;
  readonly onError: (error: Error) => void;
  readonly fileBytesMax?: number;
  readonly totalBytesMax?: number;
}

interface OpenFile {
  readonly path: string;
  readonly handle: FileHandle;
  readonly sealer: RecordSealer;
  readonly startMs: number;
  sizeBytes: number;
}

export const createRecordWriter = (options: RecordWriterOptions): RecordWriter => new BatchingWriter(options);

class BatchingWriter implements RecordWriter {
  readonly #options: RecordWriterOptions;
  readonly #writeLock = new Lock();
  readonly #pruneTimer: NodeJS.Timeout;
  #batch: string[] = [];
  #batchChars = 0;
  #batchStartMs = 0;
  #batchTimer: NodeJS.Timeout | null = null;
  /** In this batch and in the earlier ones that have not been written yet. */
  #waitingChars = 0;
  #isFailing = false;
  #file: OpenFile | null = null;

  constructor(options: RecordWriterOptions) {
    this.#options = options;
    this.#removeOld();
    this.#pruneTimer = setInterval(() => this.#removeOld(), PRUNE_INTERVAL_MS);
    this.#pruneTimer.unref();
  }

  write(line: string): void {
    if (this.#waitingChars + line.length > WAITING_CHARS_MAX) {
      this.#reportFailure(new Error('the disk is too slow'));
      return;
    }
    if (this.#batch.length === 0) this.#batchStartMs = this.#options.nowMs();
    this.#batch.push(line);
    this.#batchChars += line.length;
    this.#waitingChars += line.length;
    if (this.#batchChars > BATCH_CHARS_MAX) this.#flush();
    else this.#batchTimer ??= setTimeout(() => this.#flush(), BATCH_MS);
  }

  async close(): Promise<void> {
    clearInterval(this.#pruneTimer);
    this.#flush();
    await this.#writeLock.idle();
    await this.#closeFile();
  }

  async #ensureFile(addedBytes: number, startMs: number): Promise<OpenFile> {
    const { folder, nowMs, fileBytesMax = FILE_BYTES_MAX } = this.#options;
    const isFull =
      this.#file !== null &&
      (this.#file.sizeBytes + addedBytes > fileBytesMax || nowMs() - this.#file.startMs > FILE_SPAN_MS);
    // An erasure renames the file before it rewrites it (erase-records.ts).
    if (this.#file !== null && !isFull && existsSync(this.#file.path)) return this.#file;
    await this.#closeFile();
    const publicKey = readFileSync(this.#options.publicKeyPath); // Read for each file, because the key changes when a gateway is removed.
    mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
    const path = join(folder, newRecordFileName(startMs));
    const handle = await open(path, 'ax', FILE_MODE);
    const sealer = new RecordSealer();
    const header = sealer.header(publicKey);
    this.#file = { path, handle, sealer, startMs, sizeBytes: header.length }; // Set first, so that the file is closed even if the header write fails.
    await handle.appendFile(header);
    return this.#file;
  }

  /** Also called after a failure, since nothing can follow a partly written block. */
  async #closeFile(): Promise<void> {
    const closing = this.#file;
    this.#file = null;
    await closing?.handle.close();
  }

  #flush(): void {
    if (this.#batchTimer) clearTimeout(this.#batchTimer);
    this.#batchTimer = null;
    if (this.#batch.length === 0) return;
    const batch = this.#batch;
    const chars = this.#batchChars;
    const sinceMs = this.#batchStartMs;
    this.#batch = [];
    this.#batchChars = 0;
    void this.#writeLock.run(async () => {
      try {
        const target = await this.#ensureFile(chars / ESTIMATED_COMPRESSION_RATIO, sinceMs);
        const bytes = await target.sealer.sealBlock(batch);
        await target.handle.appendFile(bytes);
        target.sizeBytes += bytes.length;
        this.#isFailing = false;
      } catch (error) {
        this.#reportFailure(error as Error);
        await this.#closeFile().catch(() => {});
      } finally {
        this.#waitingChars -= chars;
      }
    });
  }

  #removeOld(): void {
    const { folder, nowMs, totalBytesMax = TOTAL_BYTES_MAX } = this.#options;
    try {
      prune(folder, totalBytesMax);
    } catch (error) {
      this.#reportFailure(error as Error);
    }
    // An open file would stay on the disk after it has expired.
    void this.#writeLock.run(async () => {
      if (this.#file && nowMs() - this.#file.startMs > FILE_SPAN_MS)
        await this.#closeFile().catch((error) => this.#reportFailure(error));
    });
  }

  #reportFailure(error: Error): void {
    if (!this.#isFailing) this.#options.onError(error);
    this.#isFailing = true;
  }
}

/** Deletes the oldest files if the total is too large. */
function prune(folder: string, totalBytesMax: number): void {
  let bytes = 0;
  for (const { path } of listRecordFiles(folder).reverse()) {
    bytes += statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (bytes > totalBytesMax) rmSync(path, { force: true });
  }
}

/** Whether every record that the file has, or will have, is older than `beforeMs`. */
export const endsBefore = ({ startMs }: Pick<RecordFile, 'startMs'>, beforeMs: number): boolean =>
  startMs + FILE_SPAN_MS < beforeMs;

/** Deletes the files in which every record is older than `beforeMs`, and those beyond the size limit. */
export function expireRecords(folder: string, beforeMs: number): void {
  for (const file of listRecordFiles(folder))
    if (endsBefore(file, beforeMs)) rmSync(file.path, { force: true });
  prune(folder, TOTAL_BYTES_MAX);
}

/**
 * The writer for this gateway's decision records, retained for `protect.decisionsKeptDays`. If that is 0, deletes
 * existing records and returns null.
 */
export function openDecisionRecords(
  { protect }: Pick<Settings, 'protect'>,
  layout: Pick<Layout, 'decisions' | 'decisionsPublicKey'>,
  log: Log,
): RecordWriter | null {
  if (protect.decisionsKeptDays === 0) {
    rmSync(layout.decisions, { recursive: true, force: true });
    return null;
  }
  return createRecordWriter({
    folder: layout.decisions,
    publicKeyPath: layout.decisionsPublicKey,
    nowMs: Date.now,
    onError: (error) => log.error({ error: error.message }, 'could not write decision records'),
  });
}
