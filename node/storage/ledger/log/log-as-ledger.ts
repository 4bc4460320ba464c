/** Adapts the local log for `execute`, for commands that the ledger itself issues. */
import type { StoredEvent } from '#consensus/event-log.ts';
import type { LocalLog } from '#consensus/local-log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export function logAsLedger(
  log: LocalLog,
  append: LedgerPort['append'] = (batch, expect) => log.append(batch, { expect }),
): Pick<LedgerPort, 'readStream' | 'append' | 'read'> {
  return {
    async readStream(stream) {
      const events: StoredEvent[] = [];
      for await (const event of log.readStream(stream)) events.push(event);
      return events;
    },
    append,
    async read(from, limit) {
      const events: StoredEvent[] = [];
      if (limit > 0) {
        for await (const event of log.read(from, from + BigInt(limit) - 1n)) events.push(event);
      }
      return events;
    },
  };
}
