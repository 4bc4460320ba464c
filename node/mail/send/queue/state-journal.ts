/**
 * The queue journal: which messages are deferred and which have left. Each change is durable before it is acted on.
 *
 * Lines are appended with group commit, and the file is compacted when most are stale. The ids of finished messages are
 * kept for a while, because the pipeline may queue a copy again after a crash (queue-header.ts); such a file is dropped
 * instead of being sent twice. Ids that a waiting message refers to are kept for as long as it waits.
 *
 * On a full disk, the journal pauses (`writable` is false) and resumes by itself. Any other write or sync failure is
 * fatal: `onBroken` is called once, pending promises never settle, and nothing more may be sent. The process then
 * restarts from the state on disk.
 */

import { constants, mkdirSync } from 'node:fs';
import { type FileHandle, open, rename } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import {
  journalLines,
  journalPath,
  parseJournalLine,
  type QueuedState,
} from '#node/storage/queue/queue-state.ts';
import { syncFolderEntries } from '#node/storage/spool/folder-sync.ts';

/** Covers a minute at full load, which is the most that the pipeline could queue again after a crash. */
const FINISHED_IDS_MAX = 50_000;
const COMPACT_LINES_MIN = 100_000; // Compaction writes a few MB, and a shorter file is small anyway.
/** Each write returns once it is on stable storage, so recording a delivery does not depend on another process. */
const SYNCED_APPEND = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | constants.O_DSYNC;
const FULL_DISK_WAIT_MS = 1000;
const WRITE_CHARS = 512 * 1024; // Compaction yields to the event loop after each piece of this size.

/** A waiting message. Its state is kept as text: 100,000 take about 50 MB, a third of their size as objects. */
export interface DeferredMessage {
  readonly line: string;
  /** Changed in memory when the destination recovers or an operator requests a retry. */
  nextAtMs: number;
  readonly held: boolean;
  readonly heldUntilMs: number;
  /** The key of the destination that was unreachable, if any. */
  readonly unreachable: string | null;
  /** When a delay notice or expiry is due, whether or not the destination is reachable. */
  readonly deadlineMs: number;
  /** The queue ids of related copies, whose delivery must be remembered while this message waits. */
  readonly asksFor: readonly string[];
  readonly isCancelled: boolean;
}

export interface StateJournal {
  readonly waiting: ReadonlyMap<string, DeferredMessage>;
  /** Whether this id was recently delivered or removed. */
  isFinished(queueId: string): boolean;
  /** Stores the state and resolves when it is durable. */
  put(state: QueuedState): Promise<void>;
  /** Records that the message has left or was removed. Its file may be deleted only once this resolves. */
  markFinished(queueId: string): Promise<void>;
  /** Allows these ids to be queued again. Resolves when that is durable. */
  forget(queueIds: readonly string[]): Promise<void>;
  readonly writable: boolean;
  /** Resolves when all earlier changes are durable. */
  close(): Promise<void>;
}

export function parseQueuedState(message: DeferredMessage): QueuedState {
  return JSON.parse(message.line) as QueuedState;
}

const NONE: readonly string[] = [];

export type DeadlineCalculator = (state: QueuedState) => number;

function toDeferredMessage(
  state: QueuedState,
  line: string,
  computeDeadline: DeadlineCalculator,
): DeferredMessage {
  const { nextAtMs, held, heldUntilMs = Number.POSITIVE_INFINITY, unreachable, asksFor = NONE } = state;
  const isCancelled = state.cancellations !== undefined;
  const deadlineMs = computeDeadline(state);
  return { line, nextAtMs, held, heldUntilMs, unreachable, deadlineMs, asksFor, isCancelled };
}

interface JournalContent {
  readonly waiting: Map<string, DeferredMessage>;
  readonly finishedIds: Set<string>;
  readonly lines: number;
  /** The end of the last complete line. */
  readonly sizeBytes: number;
}

function load(path: string, log: Log, computeDeadline: DeadlineCalculator): JournalContent {
  const waiting = new Map<string, DeferredMessage>();
  const finishedIds = new Set<string>();
  let lines = 0;
  let sizeBytes = 0;
  for (const { text, endOffset } of journalLines(path)) {
    lines += 1;
    sizeBytes = endOffset;
    const line = parseJournalLine(text);
    if (line === null) log.error({ endsAt: endOffset }, 'damaged line in the queue journal');
    else if ('gone' in line) {
      waiting.delete(line.gone);
      finishedIds.add(line.gone);
    } else if ('forgotten' in line) finishedIds.delete(line.forgotten);
    else waiting.set(line.queueId, toDeferredMessage(line, text, computeDeadline));
  }
  return { waiting, finishedIds, lines, sizeBytes };
}

export async function openStateJournal(
  layout: Layout,
  log: Log,
  onBroken: (error: Error) => void,
  computeDeadline: DeadlineCalculator = ({ expiresAtMs }) => expiresAtMs,
): Promise<StateJournal> {
  mkdirSync(layout.queueState, { recursive: true, mode: FOLDER_MODE });
  const path = journalPath(layout);
  const content = load(path, log, computeDeadline);
  const file = await open(path, SYNCED_APPEND, FILE_MODE);
  await file.truncate(content.sizeBytes); // A torn last line was never acknowledged.
  await syncFolderEntries(layout.queueState);
  const writer = new JournalWriter({ layout, log, onBroken }, file, content);
  const { waiting, finishedIds } = content;
  return {
    waiting,
    isFinished: (queueId) => finishedIds.has(queueId),
    put(state) {
      const line = JSON.stringify(state);
      waiting.set(state.queueId, toDeferredMessage(state, line, computeDeadline));
      return writer.append(line);
    },
    markFinished(queueId) {
      waiting.delete(queueId);
      finishedIds.add(queueId);
      return writer.append(JSON.stringify({ gone: queueId }));
    },
    async forget(queueIds) {
      await syncFolderEntries(layout.queueReady); // The removal of their old files must be durable first.
      for (const queueId of queueIds) finishedIds.delete(queueId);
      await Promise.all(queueIds.map((forgotten) => writer.append(JSON.stringify({ forgotten }))));
    },
    get writable() {
      return writer.writable;
    },
    close: () => writer.close(),
  };
}

interface WriterPorts {
  readonly layout: Layout;
  readonly log: Log;
  readonly onBroken: (error: Error) => void;
}

/** Appends lines with group commit. To compact the file, it reads the journal's current state and forgets old finished ids. */
class JournalWriter {
  readonly #ports: WriterPorts;
  readonly #waiting: ReadonlyMap<string, DeferredMessage>;
  readonly #finishedIds: Set<string>;
  #file: FileHandle;
  #fileBytes: number;
  #fileLines: number;
  /** This many ids of finished messages do not count as stale. */
  #finishedIdsRetained = FINISHED_IDS_MAX;
  #batch: string[] = [];
  #waiters: (() => void)[] = [];
  #running: Promise<void> | null = null;
  /** Cleared by `commitAll` itself, because a caller may append again before `running` has settled. */
  #isRunning = false;
  #writable = true;
  #broken = false;

  constructor(
    ports: WriterPorts,
    file: FileHandle,
    { waiting, finishedIds, lines, sizeBytes }: JournalContent,
  ) {
    this.#ports = ports;
    this.#waiting = waiting;
    this.#finishedIds = finishedIds;
    this.#file = file;
    this.#fileBytes = sizeBytes;
    this.#fileLines = lines;
  }

  get writable(): boolean {
    return this.#writable;
  }

  async close(): Promise<void> {
    while (this.#isRunning && !this.#broken) await this.#running;
    await this.#file.close();
  }

  append(line: string): Promise<void> {
    this.#batch.push(line);
    return new Promise((resolve) => {
      this.#waiters.push(resolve);
      if (this.#isRunning) return;
      this.#isRunning = true;
      this.#running = this.#commitAll();
    });
  }

  async #commitAll(): Promise<void> {
    while (this.#batch.length > 0 && !this.#broken) {
      const lines = this.#batch;
      const committed = this.#waiters;
      this.#batch = [];
      this.#waiters = [];
      try {
        await this.#commit(lines);
        for (const resolve of committed) resolve();
        const needed = this.#waiting.size + Math.min(this.#finishedIds.size, this.#finishedIdsRetained);
        if (this.#fileLines > Math.max(COMPACT_LINES_MIN, 2 * needed)) await this.#compact();
      } catch (error) {
        this.#broken = true;
        this.#writable = false;
        this.#ports.onBroken(error as Error);
      }
    }
    this.#isRunning = false;
  }

  async #commit(lines: readonly string[]): Promise<void> {
    const bytes = Buffer.from(`${lines.join('\n')}\n`);
    for (;;) {
      try {
        await this.#file.writeFile(bytes);
        break;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
        if (this.#writable) this.#ports.log.error('no space left for the queue journal; delivery paused');
        this.#writable = false;
        await this.#file.truncate(this.#fileBytes);
        await sleep(FULL_DISK_WAIT_MS);
      }
    }
    this.#writable = true;
    this.#fileBytes += bytes.length;
    this.#fileLines += lines.length;
  }

  /** Appends wait during compaction, so concurrent changes end up after the snapshot. */
  async #compact(): Promise<void> {
    try {
      await syncFolderEntries(this.#ports.layout.queueReady); // The removal of their files must be durable before ids are forgotten.
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'disconnected') return; // Postponed until the sync service is back.
      throw error;
    }
    const referenced = new Set([...this.#waiting.values()].flatMap(({ asksFor }) => asksFor));
    for (const id of this.#finishedIds) {
      if (this.#finishedIds.size <= FINISHED_IDS_MAX) break;
      if (!referenced.has(id)) this.#finishedIds.delete(id);
    }
    this.#finishedIdsRetained = Math.max(FINISHED_IDS_MAX, this.#finishedIds.size);
    const path = journalPath(this.#ports.layout);
    const tempPath = `${path}.tmp`;
    const tempFile = await open(tempPath, SYNCED_APPEND | constants.O_TRUNC, FILE_MODE);
    let written: { bytes: number; lines: number };
    try {
      written = await writeLines(tempFile, this.#currentLines());
    } catch (error) {
      await tempFile.close();
      if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return; // The old file is complete and stays in use.
      throw error;
    }
    await tempFile.close();
    await rename(tempPath, path);
    await syncFolderEntries(this.#ports.layout.queueState);
    await this.#file.close();
    this.#file = await open(path, SYNCED_APPEND, FILE_MODE);
    this.#fileBytes = written.bytes;
    this.#fileLines = written.lines;
  }

  *#currentLines(): Generator<string> {
    for (const id of this.#finishedIds) yield JSON.stringify({ gone: id });
    for (const message of this.#waiting.values()) yield message.line;
  }
}

async function writeLines(
  file: FileHandle,
  lines: Iterable<string>,
): Promise<{ bytes: number; lines: number }> {
  const total = { bytes: 0, lines: 0 };
  let piece: string[] = [];
  let chars = 0;
  const flush = async (): Promise<void> => {
    if (piece.length === 0) return;
    const bytes = Buffer.from(`${piece.join('\n')}\n`);
    await file.writeFile(bytes);
    total.bytes += bytes.length;
    piece = [];
    chars = 0;
  };
  for (const line of lines) {
    piece.push(line);
    chars += line.length;
    total.lines += 1;
    if (chars >= WRITE_CHARS) await flush();
  }
  await flush();
  return total;
}
