/** Honours `Retry-After` for callers that retry on a schedule of their own: the URL is not requested again before that time. */
import type { FetchFailure } from './port.ts';
import { retryTime } from './retry-time.ts';

const HOLDS_MAX = 1000;
const BUSY_STATUSES = [429, 503];

type Ended = { readonly kind: string; readonly status?: number; readonly retryAtMs?: number };

export type RetryHolds = <End extends Ended>(
  url: string,
  send: () => Promise<End>,
) => Promise<End | FetchFailure>;

export function retryHolds(nowMs: () => number): RetryHolds {
  const holds = new Map<string, { readonly status: number; readonly retryAtMs: number }>();
  return async (url, send) => {
    const hold = holds.get(url);
    if (hold && hold.retryAtMs > nowMs()) {
      const seconds = Math.ceil((hold.retryAtMs - nowMs()) / 1000);
      return {
        kind: 'failed',
        detail: `status ${hold.status}; the server asked to wait ${seconds} s more`,
        ...hold,
      };
    }
    holds.delete(url);
    const end = await send();
    const { status = 0, retryAtMs } = end;
    if (retryAtMs !== undefined && BUSY_STATUSES.includes(status)) {
      if (holds.size >= HOLDS_MAX) holds.clear();
      holds.set(url, { status, retryAtMs: retryTime(nowMs(), retryAtMs) });
    }
    return end;
  };
}
