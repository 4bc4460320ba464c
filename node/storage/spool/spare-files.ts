/**
 * Recycles the files of finished messages, which are kept briefly as spares, to be overwritten by new ones.
 *
 * Creating and deleting a file costs more than writing a small message: the file system must allocate an inode and
 * blocks, and sync both. Overwriting a spare file of the same size syncs only the data.
 *
 * The process that finishes messages keeps spares (`createFileRecycler`), and the one that creates messages takes them
 * (`SpareFiles`). A spare is claimed by renaming it, so only one process gets it.
 *
 * Safety: a spare used to be a message in `ready`. If it were overwritten before the removal of that name is durable, a
 * power cut could bring the name back with half of another message. A spare is therefore taken only after a sync of
 * `ready` that began when it already existed.
 *
 * Retention: a finished message's sealed bytes remain until overwritten, for at most twice IDLE_MS.
 */

import {
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { FILE_STEP_BYTES } from './sealed-file.ts';

const SPARE_BYTES_MAX = 128 * 1024; // Covers most messages. With SPARES_MAX files that is at most 128 MB, usually about 16 MB.
const SPARES_MAX = 1024; // Enough for a few seconds in which more arrives than leaves.
const IDLE_MS = 60_000;
const RELIST_THRESHOLD = 16; // Listing the folder costs about 30 µs, so it is not done on every sync.
const FULL_RECHECK_MS = 250; // Listing a full folder costs a fifth as much as a message, so it is rate-limited.

/** `<steps>-<serial>`, so that the name shows the size. Later runs never reuse a serial. */
function spareName(sizeBytes: number, serial: string): string {
  return `${Math.ceil(sizeBytes / FILE_STEP_BYTES)}-${serial}`;
}

export interface FileRecycler {
  /** Turns a closed file into a spare, or deletes it. Rejects if the file still exists afterwards. */
  recycle(path: string): Promise<void>;
  stop(): void;
}

/** Deletes the spares of any earlier run. */
export function createFileRecycler(folder: string): FileRecycler {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  for (const name of readdirSync(folder)) rmSync(join(folder, name), { force: true });
  const runId = Date.now().toString(36);
  let serial = 0;
  let freeSlots = SPARES_MAX;
  let listedAtMs = Number.NEGATIVE_INFINITY;
  let idleNames = new Set<string>();

  /** Deletes the spares that went unused for a whole interval. */
  const timer = setInterval(() => {
    const names = readdirSync(folder);
    for (const name of names) if (idleNames.has(name)) rmSync(join(folder, name), { force: true });
    idleNames = new Set(names);
    freeSlots = SPARES_MAX - names.length;
  }, IDLE_MS);
  timer.unref();

  function hasFreeSlot(): boolean {
    if (freeSlots > 0) return true;
    const nowMs = performance.now();
    if (nowMs - listedAtMs < FULL_RECHECK_MS) return false;
    listedAtMs = nowMs;
    freeSlots = SPARES_MAX - readdirSync(folder).length;
    return freeSlots > 0;
  }

  function tryRecycle(path: string): boolean {
    if (!hasFreeSlot()) return false;
    const sizeBytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (sizeBytes === 0 || sizeBytes > SPARE_BYTES_MAX) return false;
    try {
      renameSync(path, `${folder}/${spareName(sizeBytes, `${runId}-${serial++}`)}`);
      freeSlots -= 1;
      return true;
    } catch {
      return false; // Fall back to deleting it, which reports any error.
    }
  }

  return {
    async recycle(path) {
      if (tryRecycle(path)) return;
      // Asynchronous, because deleting a large file can block for milliseconds.
      await unlink(path).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOENT') throw error;
      });
    },
    stop: () => clearInterval(timer),
  };
}

/** The spares that are safe to take; see "Safety" above. */
export class SpareFiles {
  readonly #folder: string;
  /** Keyed by size in steps. */
  #usable = new Map<string, string[]>();
  #count = 0;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Call before syncing the folder that spares come from, and call the result once that sync has succeeded. */
  beforeSync(): (() => void) | null {
    if (this.#count >= RELIST_THRESHOLD) return null;
    let names: string[];
    try {
      names = readdirSync(this.#folder);
    } catch {
      return null; // No spares have been kept yet.
    }
    return () => {
      this.#count = names.length;
      this.#usable = Map.groupBy(names, (name) => name.slice(0, name.indexOf('-')));
    };
  }

  /**
   * Moves a spare to `path`, which must not exist, and opens it for synchronous writes. It contains at most `sizeBytes`
   * of another message. Returns null if there is no spare.
   */
  take(path: string, sizeBytes: number): number | null {
    for (let name = this.#next(sizeBytes); name !== null; name = this.#next(sizeBytes)) {
      try {
        renameSync(`${this.#folder}/${name}`, path);
      } catch {
        continue; // Taken by someone else, or deleted.
      }
      const fd = openSpare(path, sizeBytes);
      if (fd !== null) return fd;
    }
    return null;
  }

  #next(sizeBytes: number): string | null {
    if (this.#count === 0) return null;
    const steps = `${Math.ceil(sizeBytes / FILE_STEP_BYTES)}`;
    const candidates = this.#usable.get(steps) ?? this.#usable.values().next().value ?? [];
    const name = candidates.pop() ?? null;
    this.#count -= 1;
    if (candidates.length === 0)
      for (const [key, names] of this.#usable) if (names === candidates) this.#usable.delete(key);
    return name;
  }
}

/** Returns null, and deletes the file, if it cannot be overwritten. */
function openSpare(path: string, sizeBytes: number): number | null {
  let fd: number | null = null;
  try {
    fd = openSync(path, constants.O_WRONLY | constants.O_DSYNC);
    const { size, nlink } = fstatSync(fd);
    if (nlink !== 1) throw new Error('the file has another hard link');
    if (size > sizeBytes) ftruncateSync(fd, sizeBytes);
    return fd;
  } catch {
    if (fd !== null) closeSync(fd);
    rmSync(path, { force: true });
    return null;
  }
}
