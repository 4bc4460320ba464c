/**
 * Each step of a large message leaves a 64 KB buffer as garbage. Buffers live outside V8's heap, so V8 is slow to
 * collect them: with eight 50 MB messages in progress they were half of a process's peak memory. A minor collection
 * every few megabytes (about a millisecond each) frees them early.
 */
import { collectYoungGarbage } from '#node/platform/runtime/collect-garbage.ts';

const COLLECT_INTERVAL_BYTES = 2 * 1024 * 1024; // A few milliseconds of a thread's work. Small messages do not count.

let garbageBytes = 0;

/** Call after each full chunk produced in this thread. */
export function trackGarbage(bytes: number): void {
  garbageBytes += bytes;
  if (garbageBytes < COLLECT_INTERVAL_BYTES) return;
  garbageBytes = 0;
  collectYoungGarbage();
}
