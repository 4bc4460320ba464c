/**
 * Node cuts small Buffers from pools of 64 KiB. From that size on `protect` gets memory from the system piece by piece, and
 * gives it back at once, for the sake of large mails (node/host/supervisor/process-memory.ts): a small mail would pay for a pool or two.
 */

/** For this thread. */
export function useSmallPools(): void {
  Buffer.poolSize = 32 * 1024;
}
