/** Waits for other processes for as long as they make progress, however slow they are (progress.ts). */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Hang, type ProgressWatch, watchProgress } from './progress.ts';

const RETRY_MS = 1000;

export interface RetryOptions extends Pick<ProgressWatch, 'getActivity' | 'cpuMsMax' | 'intervalMs'> {
  isTransient(error: Error & { code?: unknown }): boolean;
  /** Called once with each reason for waiting. A new reason counts as progress. */
  onWait?: ((reason: string) => void) | undefined;
  /** `last` is null if the first attempt never ended. */
  toHangError(hang: Hang, last: Error | null): Error;
  readonly retryMs?: number;
}

/** Rejects with the first error that is not transient, or once the processes hang, even during an attempt. */
export async function retryWhileWorking<T>(attempt: () => Promise<T>, options: RetryOptions): Promise<T> {
  const { isTransient, onWait, toHangError, retryMs = RETRY_MS, ...watch } = options;
  const hung = Promise.withResolvers<never>();
  const reasons = new Set<string>();
  let reasonCount = 0;
  let last: Error | null = null;
  let isOver = false;

  function hasAdvanced(): boolean {
    const previous = reasonCount;
    reasonCount = reasons.size;
    return reasonCount > previous;
  }

  async function retry(): Promise<T> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (isOver || !(error instanceof Error) || !isTransient(error)) throw error;
        if (!reasons.has(error.message)) onWait?.(error.message);
        reasons.add(error.message);
        last = error;
      }
      await sleep(retryMs);
      if (isOver) throw last;
    }
  }

  const stop = watchProgress({
    ...watch,
    hasAdvanced,
    onHang: (hang) => hung.reject(toHangError(hang, last)),
  });
  try {
    return await Promise.race([retry(), hung.promise]);
  } finally {
    isOver = true;
    stop();
  }
}
