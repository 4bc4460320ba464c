/**
 * A thread that has come to rest gives back the memory that its start, or its last work, has left.
 *
 * V8 collects when new work needs the room, and keeps the young space as large as the busiest moment has made it. Giving back
 * stops the thread for some 50 ms and costs it optimised code, so it happens after the start and seldom later.
 */
import { flushCompileCache } from 'node:module';
import { getHeapStatistics } from 'node:v8';
import { shrinkHeap } from './collect-garbage.ts';

/** Two looks, since the chores of a start may fill the first. No code is optimised yet. */
export const AFTER_START_MS = [2000, 2000];
const POLL_MS = 30_000; // A shorter lull is part of the work.
const PAUSE_MS = 300_000; // A trickle of mails looks like rest; this keeps the cost below a thousandth of the time.
const RESTING_SHARE_MAX = 0.02; // Of a core. The timers of `web` take 0.007.
/** Less is not worth it; and a large heap takes long. */
const GROWN_BYTES_MIN = 2_000_000;
const GROWN_SHARE_MIN = 0.1;

export interface IdleThread {
  /** Processor time so far. */
  usedMs(): number;
  heldBytes(): number;
  giveBack(): void;
}

const THIS_THREAD: IdleThread = {
  usedMs() {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1000;
  },
  heldBytes() {
    const heap = getHeapStatistics();
    return heap.total_physical_size + heap.external_memory;
  },
  giveBack() {
    flushCompileCache(); // Node holds what it has read of that cache until it has written it.
    shrinkHeap();
  },
};

/** For as long as the thread runs. `earlyMs`: shorter looks, before the usual ones. */
export function releaseMemoryWhenIdle(earlyMs: readonly number[], thread: IdleThread = THIS_THREAD): void {
  let keptBytes = 0;
  const hasGrown = (): boolean =>
    thread.heldBytes() - keptBytes > Math.max(GROWN_BYTES_MIN, keptBytes * GROWN_SHARE_MIN);

  function check([earlyForMs, ...nextMs]: readonly number[]): void {
    const forMs = earlyForMs ?? POLL_MS;
    const beforeMs = thread.usedMs();
    setTimeout(() => {
      const rests = thread.usedMs() - beforeMs < forMs * RESTING_SHARE_MAX;
      if (!rests || !hasGrown()) return check(nextMs);
      thread.giveBack();
      keptBytes = thread.heldBytes();
      if (earlyForMs === undefined) setTimeout(check, PAUSE_MS, []).unref();
      else check([]);
    }, forMs).unref();
  }
  check(earlyMs);
}
