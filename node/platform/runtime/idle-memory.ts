/**
 * Returns memory to the system when a thread is idle.
 *
 * V8 collects only when new work needs the space, and keeps the young generation at its peak size. Shrinking the heap
 * pauses the thread for about 50 ms and discards optimised code, so it is done after start-up and rarely afterwards.
 */
import { flushCompileCache } from 'node:module';
import { getHeapStatistics } from 'node:v8';
import { shrinkHeap } from './collect-garbage.ts';

/** Several checks, because start-up work may fill the first intervals. Little code is optimised yet. */
export const STARTUP_CHECK_INTERVALS_MS = [2000, 2000, 2000, 2000, 2000];
const POLL_MS = 30_000; // A shorter lull does not count as idle.
const PAUSE_MS = 300_000; // A trickle of messages looks idle. This keeps the cost below 0.1% of the time.
const IDLE_CPU_SHARE_MAX = 0.02; // Share of one core. The timers of `web` use 0.007.
/** Smaller growth is not worth the pause, which gets longer with the heap. */
const GROWTH_BYTES_MIN = 2_000_000;
const GROWTH_SHARE_MIN = 0.1;

export interface IdleThread {
  /** CPU time used so far. */
  cpuTimeMs(): number;
  memoryBytes(): number;
  release(): void;
}

const THIS_THREAD: IdleThread = {
  cpuTimeMs() {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1000;
  },
  memoryBytes() {
    const heap = getHeapStatistics();
    return heap.total_physical_size + heap.external_memory;
  },
  release() {
    flushCompileCache(); // Node.js keeps the cache in memory until it is flushed.
    shrinkHeap();
  },
};

/** Runs for the life of the thread. `earlyIntervalsMs` are shorter intervals for the first checks. */
export function releaseMemoryWhenIdle(
  earlyIntervalsMs: readonly number[],
  thread: IdleThread = THIS_THREAD,
): void {
  let baselineBytes = 0;
  const hasGrown = (): boolean =>
    thread.memoryBytes() - baselineBytes > Math.max(GROWTH_BYTES_MIN, baselineBytes * GROWTH_SHARE_MIN);

  function check([earlyIntervalMs, ...remainingIntervalsMs]: readonly number[]): void {
    const intervalMs = earlyIntervalMs ?? POLL_MS;
    const cpuBeforeMs = thread.cpuTimeMs();
    setTimeout(() => {
      const isIdle = thread.cpuTimeMs() - cpuBeforeMs < intervalMs * IDLE_CPU_SHARE_MAX;
      if (!isIdle || !hasGrown()) return check(remainingIntervalsMs);
      thread.release();
      baselineBytes = thread.memoryBytes();
      if (earlyIntervalMs === undefined) setTimeout(check, PAUSE_MS, []).unref();
      else check([]);
    }, intervalMs).unref();
  }
  check(earlyIntervalsMs);
}
