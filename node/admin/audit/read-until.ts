/**
 * Reads the log up to a position or a time.
 *
 * The time is that of the commands. Because gateway clocks differ, events are not strictly in time order. Reading stops
 * before the first event that is later than the limit.
 */
import type { Position, StoredEvent } from '#consensus/event-log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const BATCH_SIZE = 1000;

export type AuditLimit =
  | { readonly from?: Position; readonly position: Position }
  | { readonly from?: Position; readonly atMs: number };

export async function* readUntil(
  ledger: Pick<LedgerPort, 'read'>,
  limit: AuditLimit,
): AsyncGenerator<StoredEvent> {
  let next = limit.from ?? 1n;
  for (;;) {
    const events = await ledger.read(next, BATCH_SIZE);
    if (events.length === 0) return;
    for (const event of events) {
      const isPastLimit = 'position' in limit ? event.position > limit.position : event.atMs > limit.atMs;
      if (isPastLimit) return;
      yield event;
    }
    next += BigInt(events.length);
  }
}
