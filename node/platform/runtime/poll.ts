/**
 * Looks again and again, each time a while after the look before has ended. Gives the function that stops it; it resolves when nothing is
 * under way any more.
 */
export function poll(
  pauseMs: number,
  look: (stopped: AbortSignal) => Promise<void>,
  onError: (error: Error) => void,
): () => Promise<void> {
  const stop = new AbortController();
  const { signal } = stop;
  let timer: NodeJS.Timeout | undefined;
  let running: Promise<void> = Promise.resolve();
  const again = (): void => {
    running = look(signal)
      .catch(onError)
      .finally(() => {
        if (!signal.aborted) timer = setTimeout(again, pauseMs);
      });
  };
  again();
  return async () => {
    stop.abort();
    clearTimeout(timer);
    await running;
  };
}
