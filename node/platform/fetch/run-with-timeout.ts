/** Runs an outgoing request with a timeout, and turns its errors into results. */
import { BlockedAddressError } from './address-guard.ts';
import type { FetchFailure } from './port.ts';
import { withoutNodeAdvice } from './trust-options.ts';

/** The server sent nothing for too long. */
export class IdleTimeoutError extends Error {
  readonly code = 'ETIMEDOUT';
  constructor(idleTimeoutMs: number) {
    super(`no data for ${idleTimeoutMs} ms`);
  }
}

export async function runWithTimeout<Result>(
  timeoutMs: number,
  run: (signal: AbortSignal) => Promise<Result>,
): Promise<Result | FetchFailure> {
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    return await run(signal);
  } catch (error) {
    if (signal.aborted) return { kind: 'timeout', detail: `no answer within ${timeoutMs} ms` };
    if (error instanceof IdleTimeoutError) return { kind: 'timeout', detail: error.message };
    if (error instanceof BlockedAddressError) return { kind: 'refused', detail: error.message };
    const { message, code, isProxied } = error as Error & Pick<FetchFailure, 'code' | 'isProxied'>;
    return {
      kind: 'failed',
      detail: withoutNodeAdvice(message) || String(code), // The message is empty when each of several addresses failed.
      ...(typeof code === 'string' && { code }),
      ...(code === 'ENOTFOUND' && { isHostNotFound: true }),
      ...(isProxied && { isProxied }),
    };
  }
}
