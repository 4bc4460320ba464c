/** Stores and looks up the marks of protected conversations for the `protect` process, including those from other gateways. */

import { existsSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { memoised } from '#domain/kernel/memoised.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { SyncedLines } from '#node/platform/files/synced-lines.ts';
import {
  catchingUpFlagPath,
  type FindMarks,
  fileSizes,
  formatMonth,
  formatShortLivedMonth,
  isExpired,
  keyDigest,
  newFileName,
  readEntries,
  takeoverFlagPath,
  toEntry,
} from './mark-files.ts';
import { MarkTable } from './mark-table.ts';

export const TAKEOVER_WAIT_MS = 5 * MINUTE_MS; // Well above the usual `cluster.takeoverAfterMs`.
const REFRESH_MS = 50; // Shorter than any reply takes, and long enough not to list the folder for every message.

/** `find` and `add` reject with the code `unavailable` if the disk fails, so that the message waits. */
export interface MarkStore {
  readonly find: FindMarks;
  /** `pending`: a takeover may add marks shortly. `incomplete`: marks may be missing, for an unknown time. */
  state(): 'complete' | 'pending' | 'incomplete';
  /** Resolves when the marks are on stable storage. Short-lived marks expire two months after the current month. */
  add(keys: readonly string[], marks: ConversationFlags, options?: { isShortLived: boolean }): Promise<void>;
  /** Deletes the files that have expired by `atMs`, and reads the others. */
  prune(atMs: number): Promise<void>;
  close(): Promise<void>;
}

export function openMarkStore(folder: string, nowMs: () => number): MarkStore {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const index = new MarkIndex(folder);
  /** The files that this process appends to, by the month in their name. */
  const ownFiles = new Map<string, SyncedLines>();
  let currentMonth = '';

  async function close(): Promise<void> {
    const files = [...ownFiles.values()];
    ownFiles.clear();
    await Promise.allSettled(files.map((file) => file.close())); // Whatever was confirmed has been synced.
  }

  return {
    async find(keys) {
      if (index.isStale) await index.refresh().catch(throwUnavailable);
      return keys.map((key) => index.get(keyDigest(key)));
    },
    state() {
      if (existsSync(catchingUpFlagPath(folder))) return 'incomplete';
      const flag = statSync(takeoverFlagPath(folder), { throwIfNoEntry: false });
      if (!flag) return 'complete';
      return Math.abs(nowMs() - flag.mtimeMs) < TAKEOVER_WAIT_MS ? 'pending' : 'incomplete';
    },
    async add(keys, marks, options) {
      if (keys.length === 0) return;
      const atMs = nowMs();
      if (currentMonth !== formatMonth(atMs)) void close();
      currentMonth = formatMonth(atMs);
      const month = options?.isShortLived ? formatShortLivedMonth(atMs) : currentMonth;
      const file = memoised(ownFiles, month, () => new SyncedLines(join(folder, newFileName(month))));
      const entries = keys.map((key) => toEntry(keyDigest(key), marks));
      await file.append(...entries).catch((error: NodeJS.ErrnoException) => {
        if (error.syscall === 'fdatasync') void close(); // The next attempt starts a new file.
        throwUnavailable(error);
      });
      for (const entry of entries) index.add(entry);
    },
    async prune(atMs) {
      await index.refresh();
      for (const name of fileSizes(folder).keys()) if (isExpired(name, atMs)) rmSync(join(folder, name));
      await index.refresh();
    },
    close,
  };
}

function throwUnavailable(cause: Error): never {
  const error = new Error(`the record of protected conversations is unavailable: ${cause.message}`, {
    cause,
  });
  throw Object.assign(error, { code: 'unavailable' });
}

/** The marks of all files in the folder, in memory. A refresh reads only what has been appended since the last one. */
class MarkIndex {
  readonly #folder: string;
  #table = new MarkTable();
  /** How far each file has been read, by name. */
  readonly #offsets = new Map<string, number>();
  #refreshing: Promise<void> | null = null;
  #refreshedAtMs = -Infinity;

  constructor(folder: string) {
    this.#folder = folder;
  }

  get isStale(): boolean {
    return performance.now() - this.#refreshedAtMs > REFRESH_MS;
  }

  get(digest: number): ConversationFlags {
    return this.#table.get(digest);
  }

  add(entry: number): void {
    this.#table.add(entry);
  }

  refresh(): Promise<void> {
    this.#refreshedAtMs = -Infinity;
    this.#refreshing ??= this.#readNewEntries().finally(() => {
      this.#refreshing = null;
    });
    return this.#refreshing;
  }

  async #readNewEntries(): Promise<void> {
    const sizes = fileSizes(this.#folder);
    const hasLostFile = [...this.#offsets.keys()].some((name) => !sizes.has(name));
    if (hasLostFile) {
      this.#table = new MarkTable();
      this.#offsets.clear();
    }
    for (const [name, size] of sizes) {
      const offset = this.#offsets.get(name) ?? 0;
      if (size <= offset) continue;
      const end = await readEntries(join(this.#folder, name), offset, (entry) => this.add(entry));
      this.#offsets.set(name, end);
    }
    this.#refreshedAtMs = performance.now();
  }
}
