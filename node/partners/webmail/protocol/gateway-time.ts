/**
 * The time as the gateways have it, who say it with each question: a webmail server whose own clock is wrong must not delete letters. No
 * gateway, no time.
 */
export const TIME_HEADER = 'x-sealgate-time';

const KNOWN_MS = 600_000; // They come each second.

export interface GatewayTime {
  heard(field: string | readonly string[] | undefined): void;
  /** Null: not known now. */
  readonly now: () => number | null;
}

export function gatewayTime(): GatewayTime {
  let last: { readonly atMs: number; readonly since: number } | null = null;
  return {
    heard(field) {
      const atMs = Number(field);
      if (Number.isSafeInteger(atMs) && atMs > 0) last = { atMs, since: performance.now() };
    },
    now() {
      const passedMs = last === null ? Number.POSITIVE_INFINITY : performance.now() - last.since;
      return last === null || passedMs > KNOWN_MS ? null : Math.round(last.atMs + passedMs);
    },
  };
}
