/** When to contact a server again after a failed request. */
const USUAL_MS = 60_000;
const MIN_MS = 1000;
const MAX_MS = 3_600_000; // A wrong header must not switch a server off for days.

/** `retryAtMs`: from the server's `Retry-After`, if it sent one. */
export function retryTime(nowMs: number, retryAtMs?: number): number {
  if (retryAtMs === undefined) return nowMs + USUAL_MS;
  return Math.min(Math.max(retryAtMs, nowMs + MIN_MS), nowMs + MAX_MS);
}
