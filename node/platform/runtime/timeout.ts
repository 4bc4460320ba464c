/** Limits how long a caller waits. To cancel the work as well, pass it `AbortSignal.timeout` instead. */

/**
 * Settles as `work` does, unless that takes longer than `timeoutMs`. It then resolves with the result of `onTimeout`
 * (null by default), or rejects with what that throws. The work continues, and its outcome is ignored.
 */
export function withTimeout<T>(work: Promise<T>, timeoutMs: number): Promise<T | null>;
export function withTimeout<T, const Fallback>(
  work: Promise<T>,
  timeoutMs: number,
  onTimeout: () => Fallback,
): Promise<T | Fallback>;
export function withTimeout(
  work: Promise<unknown>,
  timeoutMs: number,
  onTimeout: () => unknown = () => null,
): Promise<unknown> {
  const timeout = Promise.withResolvers<unknown>();
  const timer = setTimeout(() => {
    try {
      timeout.resolve(onTimeout());
    } catch (error) {
      timeout.reject(error);
    }
  }, timeoutMs);
  return Promise.race([work, timeout.promise]).finally(() => clearTimeout(timer));
}
