/** Retries through transient conditions, such as an election or a process restart. */
import { setTimeout as wait } from 'node:timers/promises';

const EVERY_MS = 1000;

/** Rejects with the first error that is not transient, or with the last error after `forMs`. */
export async function retryFor<T>(
  ask: () => Promise<T>,
  forMs: number,
  passes: (error: Error & { code?: unknown }) => boolean,
): Promise<T> {
  const endMs = performance.now() + forMs;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (!(error instanceof Error) || !passes(error) || performance.now() > endMs) throw error;
      await wait(EVERY_MS);
    }
  }
}
