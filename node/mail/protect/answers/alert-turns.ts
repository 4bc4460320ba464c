/**
 * How many alerts somebody gets of the same rules within an hour: ten thousand mails of a careless program must not become ten
 * thousand notices. The last one before the pause says so, and until when.
 *
 * In memory: a restart begins a new hour.
 */

import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { AlertTurn } from '#node/mail/protect/pipeline/facts.ts';

const ALERTS_MAX = 20;
const COUNTED_MAX = 10_000; // Addresses and rules within the hour; beyond it the oldest begin anew.

export function alertTurns(nowMs: () => number): (to: string, rules: string) => AlertTurn {
  const counted = new Map<string, { readonly sinceMs: number; count: number }>();
  return (to, rules) => {
    const key = `${to}\n${rules}`;
    const atMs = nowMs();
    let hour = counted.get(key);
    if (!hour || atMs - hour.sinceMs >= HOUR_MS) {
      hour = { sinceMs: atMs, count: 0 };
      counted.delete(key);
      counted.set(key, hour);
      if (counted.size > COUNTED_MAX) counted.delete(counted.keys().next().value as string);
    }
    hour.count += 1;
    if (hour.count < ALERTS_MAX) return { kind: 'tell' };
    if (hour.count > ALERTS_MAX) return { kind: 'silent' };
    return { kind: 'pause', count: ALERTS_MAX, untilMs: hour.sinceMs + HOUR_MS };
  };
}
