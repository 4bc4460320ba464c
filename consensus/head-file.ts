/**
 * The head file records the log's known state outside LevelDB, because LevelDB silently drops damaged records from its
 * write-ahead log.
 *
 * It has two slots of one sector each, written alternately and synced. A power failure damages at most the slot being
 * written, and the other is one write older. Unused bytes must be zero, so corruption anywhere is detected. If the
 * events are also replicated elsewhere, writes may be delayed briefly and coalesced, so that this sync does not slow
 * down those that callers wait for.
 */
import { type FileHandle, open, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import { readIfExists, replaceFile, syncFolder } from './files.ts';
import { decodeState, encodeState, type LogState, STATE_BYTES } from './log-state.ts';

const SLOT_BYTES = 512; // Disks write a 512-byte sector atomically.
const FILE_BYTES = 2 * SLOT_BYTES;
const COALESCE_MS = 100; // Limits the head file to ten syncs a second: about one per hundred writes in a burst.

export interface HeadFileContent {
  /** The newest valid state, or null if there is none. */
  readonly state: LogState | null;
  /** Describes what is wrong with the file; empty if it is intact. */
  readonly problem: string;
}

/** Returns null if the file does not exist, which means the log was never opened here. */
export async function readHeadFile(path: string): Promise<HeadFileContent | null> {
  const bytes = await readIfExists(path);
  if (!bytes) return null;
  if (bytes.length !== FILE_BYTES) {
    return { state: null, problem: `head file has ${bytes.length} bytes instead of ${FILE_BYTES}` };
  }
  const slots = [decodeSlot(bytes, 0), decodeSlot(bytes, 1)] as const;
  const states = slots.filter((slot) => slot !== 'empty' && slot !== 'damaged');
  const state = states.reduce<LogState | null>(
    (newest, candidate) => (newest && newest.writes > candidate.writes ? newest : candidate),
    null,
  );
  const damagedSlot = slots.indexOf('damaged');
  // Only the second slot of a new file may be empty.
  const isUnexpectedlyEmpty =
    slots[0] === 'empty' || (slots[1] === 'empty' && state !== null && state.writes > 0n);
  if (damagedSlot >= 0) return { state, problem: `slot ${damagedSlot + 1} of the head file is damaged` };
  if (isUnexpectedlyEmpty) return { state, problem: 'a slot of the head file is empty' };
  return { state, problem: '' };
}

function decodeSlot(bytes: Buffer, index: number): LogState | 'empty' | 'damaged' {
  const slot = bytes.subarray(index * SLOT_BYTES, (index + 1) * SLOT_BYTES);
  if (slot.every((byte) => byte === 0)) return 'empty';
  if (slot.subarray(STATE_BYTES).some((byte) => byte !== 0)) return 'damaged';
  return decodeState(slot.subarray(0, STATE_BYTES)) ?? 'damaged';
}

/** Both slots hold the state, except that the second stays empty for a log that has never been written. */
function encodeNewFile(state: LogState): Buffer {
  const bytes = Buffer.alloc(FILE_BYTES);
  const encoded = encodeState(state);
  encoded.copy(bytes, 0);
  if (state.writes > 0n) encoded.copy(bytes, SLOT_BYTES);
  return bytes;
}

/** An empty or damaged slot counts as older than any state. */
function findOlderSlot(bytes: Buffer): 0 | 1 {
  const writesIn = (index: number): bigint => {
    const slot = decodeSlot(bytes, index);
    return slot === 'empty' || slot === 'damaged' ? -1n : slot.writes;
  };
  return writesIn(0) > writesIn(1) ? 1 : 0;
}

export class HeadFile {
  readonly #file: FileHandle;
  /** The slot to write next, which is never the one with the newest state. */
  #slot: 0 | 1;
  readonly #writeLock = new Lock();
  #deferred: { state: LogState; timer: NodeJS.Timeout } | null = null;
  #failure: { error: unknown } | null = null;

  private constructor(file: FileHandle, slot: 0 | 1) {
    this.#file = file;
    this.#slot = slot;
  }

  /** Opens the file for writing. If `initialState` is given, first replaces it with a new file holding that state. */
  static async open(path: string, initialState: LogState | null): Promise<HeadFile> {
    if (initialState) {
      await replaceFile(path, [encodeNewFile(initialState)]);
      await syncFolder(dirname(path));
    }
    const slot = findOlderSlot(await readFile(path));
    return new HeadFile(await open(path, 'r+'), slot);
  }

  /** Resolves when the state is on stable storage. */
  write(state: LogState): Promise<void> {
    return this.#writeLock.run(() =>
      this.#writeSlot(state).catch((error) => {
        this.#failure ??= { error };
        throw error;
      }),
    );
  }

  async #writeSlot(state: LogState): Promise<void> {
    const slot = Buffer.alloc(SLOT_BYTES);
    encodeState(state).copy(slot);
    const { bytesWritten } = await this.#file.write(slot, 0, SLOT_BYTES, this.#slot * SLOT_BYTES);
    if (bytesWritten !== SLOT_BYTES) throw new Error('head file: short write');
    await this.#file.datasync();
    this.#slot = this.#slot === 0 ? 1 : 0;
  }

  /** Writes within COALESCE_MS, coalescing later states. Failures are reported by `throwIfFailed` and `flush`. */
  writeDeferred(state: LogState): void {
    if (this.#deferred) this.#deferred.state = state;
    else this.#deferred = { state, timer: setTimeout(() => void this.flush().catch(() => {}), COALESCE_MS) };
  }

  /** Rethrows the error of an earlier failed write. */
  throwIfFailed(): void {
    if (this.#failure) throw this.#failure.error;
  }

  /** Flushes all pending writes to stable storage. Rejects if any write failed. */
  async flush(): Promise<void> {
    if (this.#deferred) {
      clearTimeout(this.#deferred.timer);
      const { state } = this.#deferred;
      this.#deferred = null;
      void this.write(state).catch(() => {});
    }
    await this.#writeLock.idle();
    this.throwIfFailed();
  }

  async close(): Promise<void> {
    await this.flush().catch(() => {});
    await this.#file.close();
  }
}
