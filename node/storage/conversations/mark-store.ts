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
  entryDigest,
  entryMarks,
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

export const TAKEOVER_WAIT_MS = 5 * MINUTE_MS; // Well above the usual `cluster.takeoverAfterMs`.
const REFRESH_MS = 50; // Shorter than any reply takes, and long enough not to list the folder for every message.

const LOAD_FACTOR_MAX = 0.75; // The share of used slots above which the table grows.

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
  let table = new MarkTable();
  const offsets = new Map<string, number>();
  /** The files that this process appends to, by the month in their name. */
  const ownFiles = new Map<string, SyncedLines>();
  let currentMonth = '';
  let refreshing: Promise<void> | null = null;
  let refreshedAtMs = -Infinity;

  async function readNewEntries(): Promise<void> {
    const sizes = fileSizes(folder);
    if ([...offsets.keys()].some((name) => !sizes.has(name))) {
      table = new MarkTable();
      offsets.clear();
    }
    for (const [name, size] of sizes) {
      const offset = offsets.get(name) ?? 0;
      if (size <= offset) continue;
      offsets.set(name, await readEntries(join(folder, name), offset, (entry) => table.add(entry)));
    }
    refreshedAtMs = performance.now();
  }

  function refresh(): Promise<void> {
    refreshedAtMs = -Infinity;
    refreshing ??= readNewEntries().finally(() => {
      refreshing = null;
    });
    return refreshing;
  }

  async function close(): Promise<void> {
    const files = [...ownFiles.values()];
    ownFiles.clear();
    await Promise.allSettled(files.map((file) => file.close())); // Whatever was confirmed has been synced.
  }

  return {
    async find(keys) {
      if (performance.now() - refreshedAtMs > REFRESH_MS) await refresh().catch(throwUnavailable);
      return keys.map((key) => table.get(keyDigest(key)));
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
      for (const entry of entries) table.add(entry);
    },
    async prune(atMs) {
      await refresh();
      for (const name of fileSizes(folder).keys()) if (isExpired(name, atMs)) rmSync(join(folder, name));
      await refresh();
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

/**
 * A hash table of marks with open addressing. A `Map` would need several times the memory, and is limited to 16 million
 * entries.
 */
class MarkTable {
  /** 0 is a free slot. */
  #slots = new Float64Array(1024);
  #count = 0;

  get(digest: number): ConversationFlags {
    return entryMarks(this.#slots[this.#findSlot(digest)]!);
  }

  add(entry: number): void {
    const digest = entryDigest(entry);
    const slot = this.#findSlot(digest);
    const existing = this.#slots[slot]!;
    this.#slots[slot] = toEntry(digest, entryMarks(existing) | entryMarks(entry));
    if (existing === 0) this.#count += 1;
    if (this.#count > this.#slots.length * LOAD_FACTOR_MAX) this.#grow();
  }

  #findSlot(digest: number): number {
    const slots = this.#slots;
    let slot = digest % slots.length;
    while (slots[slot] !== 0 && entryDigest(slots[slot]!) !== digest) slot = (slot + 1) % slots.length;
    return slot;
  }

  #grow(): void {
    const entries = this.#slots;
    this.#slots = new Float64Array(entries.length * 2);
    for (const entry of entries) if (entry !== 0) this.#slots[this.#findSlot(entryDigest(entry))] = entry;
  }
}
