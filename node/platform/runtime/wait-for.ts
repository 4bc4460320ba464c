/** Lets a starting process wait for something that it cannot run without, such as another process. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from './log.ts';
import { beginWait } from './start-status.ts';

const RETRY_MS = 1000;

/** Retries for as long as the error is transient, and logs the first. */
export async function waitFor<T>(
  log: Pick<Log, 'warn'>,
  description: string,
  attempt: () => Promise<T>,
  isTransient: (error: unknown) => boolean,
  retryMs: number = RETRY_MS,
): Promise<T> {
  const endWait = beginWait(description); // An attempt may itself wait for a busy process.
  try {
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await attempt();
      } catch (error) {
        if (!isTransient(error)) throw error;
        if (isFirst) log.warn({ needs: description, reason: (error as Error).message }, 'cannot start yet');
      }
      await sleep(retryMs);
    }
  } finally {
    endWait();
  }
}
