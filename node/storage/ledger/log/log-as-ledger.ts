import type { LocalLog } from '#consensus/local-log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export function logAsLedger(
  log: LocalLog,
  append: LedgerPort['append'] = (batch, expect) => log.append(batch, { expect }),
): Pick<LedgerPort, 'readStream' | 'append' | 'read'> {
  return {
    readStream: (stream) => Array.fromAsync(log.readStream(stream)),
    append,
    read: async (from, limit) =>
      limit > 0 ? Array.fromAsync(log.read(from, from + BigInt(limit) - 1n)) : [],
  };
}
