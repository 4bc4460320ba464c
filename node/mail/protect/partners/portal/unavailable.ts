/** Tells a temporary outage from a fault, so that a portal call can report the outage as a value. */

import { errorCode, isLogUnavailable } from '#node/storage/ledger/execute.ts';

/** Covers the event log, the `keys` process, the disk and replication to other gateways. */
const isUnavailable = (error: unknown): boolean =>
  isLogUnavailable(error) || ['unavailable', 'spool-full', 'not-copied'].includes(errorCode(error) ?? '');

export async function orUnavailable<T>(run: () => Promise<T>): Promise<T | { readonly kind: 'unavailable' }> {
  try {
    return await run();
  } catch (error) {
    if (isUnavailable(error)) return { kind: 'unavailable' };
    throw error;
  }
}

export function ignoreUnavailable(error: unknown): void {
  if (!isUnavailable(error)) throw error;
}
