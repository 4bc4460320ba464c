import { setTimeout as sleep } from 'node:timers/promises';

/** Sleeps, but returns early and without an error if `signal` aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(ms, undefined, { signal }).catch(() => {});
}
