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

export function createRecordWriter(options: RecordWriterOptions): RecordWriter {
  const { folder, nowMs, onError, fileBytesMax = FILE_BYTES_MAX } = options;
  let lines: string[] = [];
  let batchChars = 0;
  let waitingChars = 0;
  let batchStartMs = 0;
  let timer: NodeJS.Timeout | null = null;
  let failing = false;
  let file: OpenFile | null = null;
  const writeLock = new Lock();

  function reportFailure(error: Error): void {
    if (!failing) onError(error);
    failing = true;
  }
  const removeOld = (): void => {
    try {
      prune(folder, options.totalBytesMax ?? TOTAL_BYTES_MAX);
    } catch (error) {
      reportFailure(error as Error);
    }
    // An open file would stay on the disk after it has expired.
    void writeLock.run(async () => {
      if (file && nowMs() - file.startMs > FILE_SPAN_MS) await closeFile().catch(reportFailure);
    });
  };
  removeOld();
  const pruneTimer = setInterval(removeOld, PRUNE_INTERVAL_MS);
  pruneTimer.unref();

  async function ensureFile(bytes: number, startMs: number): Promise<OpenFile> {
    const isFull =
      file !== null && (file.sizeBytes + bytes > fileBytesMax || nowMs() - file.startMs > FILE_SPAN_MS);
    // An erasure renames the file before it rewrites it (erase-records.ts).
    if (file !== null && !isFull && existsSync(file.path)) return file;
    await closeFile();
    const key = readFileSync(options.publicKeyPath); // Read for each file, because the key changes when a gateway is removed.
    mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
    const path = join(folder, newRecordFileName(startMs));
    const handle = await open(path, 'ax', FILE_MODE);
    const sealer = new RecordSealer();
    const header = sealer.header(key);
    file = { path, handle, sealer, startMs, sizeBytes: header.length }; // Set first, so that the file is closed even if the header write fails.
    await handle.appendFile(header);
    return file;
  }

  /** Also called after a failure, since nothing can follow a partly written block. */
  async function closeFile(): Promise<void> {
    const closing = file;
    file = null;
    await closing?.handle.close();
  }

  function flush(): void {
    if (timer) clearTimeout(timer);
    timer = null;
    if (lines.length === 0) return;
    const batch = lines;
    const chars = batchChars;
    const sinceMs = batchStartMs;
    lines = [];
    batchChars = 0;
    void writeLock.run(async () => {
      try {
        const target = await ensureFile(chars / ESTIMATED_COMPRESSION_RATIO, sinceMs);
        const bytes = await target.sealer.sealBlock(batch);
        await target.handle.appendFile(bytes);
        target.sizeBytes += bytes.length;
        failing = false;
      } catch (error) {
        reportFailure(error as Error);
        await closeFile().catch(() => {});
      } finally {
        waitingChars -= chars;
      }
    });
  }

  return {
    write(line) {
      if (waitingChars + line.length > WAITING_CHARS_MAX)
        return reportFailure(new Error('the disk is too slow'));
      if (lines.length === 0) batchStartMs = nowMs();
      lines.push(line);
      batchChars += line.length;
      waitingChars += line.length;
      if (batchChars > BATCH_CHARS_MAX) flush();
      else timer ??= setTimeout(flush, BATCH_MS);
    },
    async close() {
      clearInterval(pruneTimer);
      flush();
      await writeLock.idle();
      await closeFile();
    },
  };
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
