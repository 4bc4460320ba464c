/** Limits how long a caller waits for a request that continues in the background. */

/** Resolves with null if `running` takes longer than `ms`. */
export function within<T>(ms: number, running: Promise<T>): Promise<T | null> {
  const timeout = Promise.withResolvers<null>();
  const timer = setTimeout(timeout.resolve, ms, null);
  return Promise.race([running, timeout.promise]).finally(() => clearTimeout(timer));
}
