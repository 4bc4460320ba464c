/**
 * Node allocates small Buffers from 64 KiB pools. For the sake of large messages, `protect` gets blocks of that size
 * directly from the system and returns them immediately (node/host/supervisor/process-memory.ts), so every small
 * message would pay for a pool or two.
 */

/** Applies to the current thread. */
export function useSmallPools(): void {
  Buffer.poolSize = 32 * 1024;
}
