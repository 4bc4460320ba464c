/**
 * Keeps records of decisions on disk, sealed, for a stated time, and removes them then.
 *
 * Loss:   never synced, and gathered for GATHER_MS: a crash costs the last ones. The mails themselves are elsewhere.
 * Errors: what cannot be written never stops or delays a mail: `onError` is called once per run of failures, records are
 *         dropped until writing works again.
 * Bounds: a file is ended after FILE_BYTES_MAX or FILE_SPAN_MS, and removed as a whole when its first record has reached the
 *         age that is set, or when all together are larger than ALL_BYTES_MAX.
 */

import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { newRecordFileName, RecordSealer, recordFilesIn } from './record-file.ts';

const GATHER_MS = 100; // One piece for what happens together; an operator who looks at once sees no delay.
const GATHERED_CHARS_MAX = 1024 * 1024;
const WAITING_CHARS_MAX = 32 * 1024 * 1024; // While the disk hangs; then they are dropped.
const FILE_BYTES_MAX = 8 * 1024 * 1024; // Read as a whole: some 20,000 mails.
const FILE_SPAN_MS = 6 * 3_600_000; // What is removed is at most so much younger than the time that is set.
const ALL_BYTES_MAX = 2 * 1024 * 1024 * 1024; // About five million mails.
const PRUNE_EVERY_MS = 600_000;

export interface RecordWriter {
  /** `line`: one record. */
  write(line: string): void;
  /** Writes what was gathered. Nothing may be written afterwards. */
  close(): Promise<void>;
}

export interface RecordWriterOptions {
  readonly folder: string;
  /** File with the key that they are sealed to. */
  readonly publicKey: string;
  readonly keptMs: number;
  readonly nowMs: () => number;
  readonly onError: (error: Error) => void;
  readonly fileBytesMax?: number;
  readonly allBytesMax?: number;
}

interface OpenFile {
  readonly handle: FileHandle;
  readonly sealer: RecordSealer;
  readonly beginsMs: number;
  sizeBytes: number;
}

export function recordWriter(options: RecordWriterOptions): RecordWriter {
  const { folder, keptMs, nowMs, onError, fileBytesMax = FILE_BYTES_MAX } = options;
  let lines: string[] = [];
  let gatheredChars = 0;
  let waitingChars = 0;
  let gatheredSinceMs = 0;
  let timer: NodeJS.Timeout | null = null;
  let failing = false;
  let file: OpenFile | null = null;
  let writing = Promise.resolve();

  function failed(error: Error): void {
    if (!failing) onError(error);
    failing = true;
  }
  const removeOld = (): void => {
    try {
      prune(folder, nowMs() - keptMs, options.allBytesMax ?? ALL_BYTES_MAX);
    } catch (error) {
      failed(error as Error);
    }
  };
  removeOld();
  const pruning = setInterval(removeOld, PRUNE_EVERY_MS);
  pruning.unref();

  async function fileFor(bytes: number, beginsMs: number): Promise<OpenFile> {
    const isFull =
      file !== null && (file.sizeBytes + bytes > fileBytesMax || nowMs() - file.beginsMs > FILE_SPAN_MS);
    if (file !== null && !isFull) return file;
    await endFile();
    const key = readFileSync(options.publicKey); // Looked at for each file: it is another one when a gateway was removed.
    mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
    const handle = await open(join(folder, newRecordFileName(beginsMs)), 'ax', FILE_MODE);
    const sealer = new RecordSealer();
    const front = sealer.front(key);
    file = { handle, sealer, beginsMs, sizeBytes: front.length }; // Closed also when its first octets cannot be written.
    await handle.appendFile(front);
    return file;
  }

  /** After a failure, too: a piece that was written in half ends its file. */
  async function endFile(): Promise<void> {
    const ended = file;
    file = null;
    await ended?.handle.close();
  }

  function flush(): void {
    if (timer) clearTimeout(timer);
    timer = null;
    if (lines.length === 0) return;
    const [piece, chars, sinceMs] = [lines, gatheredChars, gatheredSinceMs];
    lines = [];
    gatheredChars = 0;
    writing = writing
      .then(async () => {
        const to = await fileFor(chars / 4, sinceMs);
        const bytes = await to.sealer.piece(piece);
        await to.handle.appendFile(bytes);
        to.sizeBytes += bytes.length;
        failing = false;
      })
      .catch(async (error: Error) => {
        failed(error);
        await endFile().catch(() => {});
      })
      .finally(() => {
        waitingChars -= chars;
      });
  }

  return {
    write(line) {
      if (waitingChars + line.length > WAITING_CHARS_MAX) return failed(new Error('the disk is too slow'));
      if (lines.length === 0) gatheredSinceMs = nowMs();
      lines.push(line);
      gatheredChars += line.length;
      waitingChars += line.length;
      if (gatheredChars > GATHERED_CHARS_MAX) flush();
      else timer ??= setTimeout(flush, GATHER_MS);
    },
    async close() {
      clearInterval(pruning);
      flush();
      await writing;
      await endFile();
    },
  };
}

/** Removes the files that begin before `beforeMs`, and the oldest ones when there are too many. */
function prune(folder: string, beforeMs: number, allBytesMax: number): void {
  let bytes = 0;
  for (const { path, beginsMs } of recordFilesIn(folder).reverse()) {
    bytes += statSync(path).size;
    if (beginsMs < beforeMs || bytes > allBytesMax) rmSync(path, { force: true });
  }
}

/** The records of this gateway's decisions, for as long as `protect.decisionsKeptDays` says; null: none are kept, nor old ones. */
export function keepRecords(
  { protect }: Pick<Settings, 'protect'>,
  layout: Pick<Layout, 'decisions' | 'decisionsPublicKey'>,
  log: Log,
): RecordWriter | null {
  if (protect.decisionsKeptDays === 0) {
    rmSync(layout.decisions, { recursive: true, force: true });
    return null;
  }
  return recordWriter({
    folder: layout.decisions,
    publicKey: layout.decisionsPublicKey,
    keptMs: protect.decisionsKeptDays * DAY_MS,
    nowMs: Date.now,
    onError: (error) => log.error({ error: error.message }, 'could not write decision records'),
  });
}
