/**
 * The gateways' time, which they send with every request, so that a webmail server with a wrong clock does not delete
 * messages. Without a gateway, the time is unknown.
 */
export const TIME_HEADER = 'x-sealgate-time';

const VALID_MS = 600_000; // Gateways normally call every second.

export interface GatewayTime {
  /** Records the value of TIME_HEADER from a request. */
  record(field: string | readonly string[] | undefined): void;
  /** Returns null if the time is currently unknown. */
  readonly now: () => number | null;
}

export function createGatewayTime(): GatewayTime {
  let last: { readonly atMs: number; readonly receivedAtMs: number } | null = null;
  return {
    record(field) {
      const atMs = Number(field);
      if (Number.isSafeInteger(atMs) && atMs > 0) last = { atMs, receivedAtMs: performance.now() };
    },
    now() {
      if (last === null) return null;
      const elapsedMs = performance.now() - last.receivedAtMs;
      return elapsedMs > VALID_MS ? null : Math.round(last.atMs + elapsedMs);
    },
  };
}
