/** How many mails each device has brought within an hour: what the last full hour left, weighed, and this one's. */
import { HOUR_MS } from '#domain/kernel/time-units.ts';

interface Count {
  hour: number;
  now: number;
  before: number;
}

export class HourlyCount {
  readonly #counts = new Map<string, Count>();

  add(name: string, nowMs: number): void {
    this.#at(name, nowMs).now += 1;
  }

  of(name: string, nowMs: number): number {
    const { now, before } = this.#at(name, nowMs);
    return now + before * (1 - (nowMs % HOUR_MS) / HOUR_MS);
  }

  #at(name: string, nowMs: number): Count {
    const hour = Math.floor(nowMs / HOUR_MS);
    const known = this.#counts.get(name);
    if (known?.hour === hour) return known;
    const count = { hour, now: 0, before: known?.hour === hour - 1 ? known.now : 0 };
    this.#counts.set(name, count);
    return count;
  }
}
