/** Honours `Retry-After` for callers that retry on a schedule of their own: the URL is not requested again before that time. */
import { HOUR_MS, MINUTE_MS, SECOND_MS } from '#domain/kernel/time-units.ts';
import type { FetchFailure } from './port.ts';

const BACKOFFS_MAX = 1000;
const BUSY_STATUSES = [429, 503];

/** The default delay after a failed request. */
const DEFAULT_DELAY_MS = MINUTE_MS;
const DELAY_MS_MIN = SECOND_MS;
const DELAY_MS_MAX = HOUR_MS; // A wrong header must not switch a server off for days.

type Outcome = { readonly kind: string; readonly status?: number; readonly retryAtMs?: number };

export type RetryAfterGate = <Result extends Outcome>(
  url: string,
  send: () => Promise<Result>,
) => Promise<Result | FetchFailure>;

export function createRetryAfterGate(nowMs: () => number): RetryAfterGate {
  const backoffs = new Map<string, { readonly status: number; readonly retryAtMs: number }>();
  return async (url, send) => {
    const backoff = backoffs.get(url);
    if (backoff && backoff.retryAtMs > nowMs()) {
      const seconds = Math.ceil((backoff.retryAtMs - nowMs()) / SECOND_MS);
      return {
        kind: 'failed',
        detail: `status ${backoff.status}; the server asked to wait ${seconds} s more`,
        ...backoff,
      };
    }
    backoffs.delete(url);
    const result = await send();
    const { status = 0, retryAtMs } = result;
    if (retryAtMs !== undefined && BUSY_STATUSES.includes(status)) {
      if (backoffs.size >= BACKOFFS_MAX) backoffs.clear();
      backoffs.set(url, { status, retryAtMs: computeRetryTime(nowMs(), retryAtMs) });
    }
    return result;
  };
}

/** `retryAtMs`: from the server's `Retry-After`, if it sent one. */
export function computeRetryTime(nowMs: number, retryAtMs?: number): number {
  if (retryAtMs === undefined) return nowMs + DEFAULT_DELAY_MS;
  return Math.min(Math.max(retryAtMs, nowMs + DELAY_MS_MIN), nowMs + DELAY_MS_MAX);
}

/**
 * Parses seconds or a date (RFC 9110 §10.2.3). Returns null if the field is absent or invalid. The result may be in the
 * past, or years ahead.
 */
export function parseRetryAfter(field: string | undefined, nowMs: number): number | null {
  if (field === undefined) return null;
  if (/^\d{1,9}$/.test(field)) return nowMs + Number(field) * SECOND_MS;
  // All three date formats begin with the day of the week and are in UTC; the oldest does not say so.
  const atMs = /^[a-z]{3}/i.test(field) ? Date.parse(field.replace(/( \d{4})$/, '$1 GMT')) : Number.NaN;
  return Number.isNaN(atMs) ? null : atMs;
}
