/**
 * Calls `run` now, and again `intervalMs` after each call has ended. Returns a function that stops the polling and resolves once the
 * call in progress has ended. Without `onError`, an error counts as a bug: it is not handled, and ends the process.
 */
export function poll(
  intervalMs: number,
  run: (signal: AbortSignal) => Promise<void>,
  onError?: (error: Error) => void,
): () => Promise<void> {
  const controller = new AbortController();
  const { signal } = controller;
  let timer: NodeJS.Timeout | undefined;
  let running: Promise<void> = Promise.resolve();
  const next = (): void => {
    running = run(signal)
      .catch(onError)
      .finally(() => {
        if (!signal.aborted) timer = setTimeout(next, intervalMs);
      });
  };
  next();
  return async () => {
    controller.abort();
    clearTimeout(timer);
    await running;
  };
}
