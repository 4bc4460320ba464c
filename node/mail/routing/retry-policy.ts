/** The retry schedule and lifetime for a recipient, from its route or else the global settings. */

import type { Settings } from '#node/platform/config/settings.ts';
import { createRowFinder, findNamedRoute } from './mailer-table.ts';

export interface RetryPolicy {
  readonly retryAfterMs: readonly number[];
  readonly lifetimeMs: number;
}

/** `route` is the named route that a rule chose. */
export type RetryPolicyLookup = (address: string, route?: string) => RetryPolicy;

export function createRetryPolicyLookup(send: Settings['send']): RetryPolicyLookup {
  const hasOverrides = send.routes.some(
    (row) => row.retryAfterMs !== undefined || row.lifetimeMs !== undefined,
  );
  if (!hasOverrides) return () => send;
  const findRow = createRowFinder(send.routes);
  return (address, route) => {
    const row = route === undefined ? findRow(address) : findNamedRoute(send.routes, route);
    return {
      retryAfterMs: row?.retryAfterMs ?? send.retryAfterMs,
      lifetimeMs: row?.lifetimeMs ?? send.lifetimeMs,
    };
  };
}
