/** How long a recipient's mail is tried, and how often: the row of the mailer table says it, or the settings for all. Pure. */
import type { Settings } from '#node/platform/config/settings.ts';
import { rowFinder } from './routes.ts';

export interface Patience {
  readonly retryAfterMs: readonly number[];
  readonly lifetimeMs: number;
}

export type PatienceOf = (address: string) => Patience;

export function patienceBy(send: Settings['send']): PatienceOf {
  const isSaid = send.routes.some((row) => row.retryAfterMs !== undefined || row.lifetimeMs !== undefined);
  if (!isSaid) return () => send;
  const rowOf = rowFinder(send.routes);
  return (address) => {
    const row = rowOf(address);
    return {
      retryAfterMs: row?.retryAfterMs ?? send.retryAfterMs,
      lifetimeMs: row?.lifetimeMs ?? send.lifetimeMs,
    };
  };
}
