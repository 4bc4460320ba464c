/** Lets a starting process wait for something that it cannot run without, such as another process. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from './log.ts';
import { beginWait } from './start-status.ts';

const RETRY_MS = 1000;

/** Retries for as long as the error is transient, and reports the wait when it begins. */
export async function waitFor<T>(
  log: Pick<Log, 'warn'>,
  description: string,
  attempt: () => Promise<T>,
  isTransient: (error: unknown) => boolean,
  retryMs: number = RETRY_MS,
): Promise<T> {
  let endWait: (() => void) | undefined;
  try {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (!isTransient(error)) throw error;
        if (!endWait) log.warn({ reason: (error as Error).message }, `waiting for ${description}`);
        endWait ??= beginWait(description);
      }
      await sleep(retryMs);
    }
  } finally {
    endWait?.();
  }
}
