/**
 * Polls for a condition at growing intervals, because what it waits for needs the CPU too. Fails with a descriptive
 * message on timeout.
 */
const POLL_MS = 20;
const POLL_MS_MAX = 300;

export async function until(
  condition: () => boolean | Promise<boolean>,
  withinMs: number,
  failure: () => string,
): Promise<void> {
  const started = performance.now();
  while (!(await condition())) {
    const waitedMs = performance.now() - started;
    if (waitedMs > withinMs) throw new Error(`not within ${withinMs} ms: ${failure()}`);
    const pauseMs = Math.min(POLL_MS_MAX, Math.max(POLL_MS, waitedMs / 10));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
