/** Retries through transient conditions, such as an election or a process restart. */
import { setTimeout as sleep } from 'node:timers/promises';

const RETRY_MS = 1000;

/** Rejects with the first error that is not transient, or with the last error after `timeoutMs`. */
export async function retryFor<T>(
  attempt: () => Promise<T>,
  timeoutMs: number,
  isTransient: (error: Error & { code?: unknown }) => boolean,
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof Error) || !isTransient(error) || performance.now() > deadlineMs) throw error;
      await sleep(RETRY_MS);
    }
  }
}
