/** Fills a running gateway's event log directly, which is far quicker than its API. */
import { randomUUID } from 'node:crypto';
import type { NewEvent } from '#consensus/event-log.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';

const BATCH = 100;
const BATCHES_AT_ONCE = 10;

/** Appends the events numbered [from, to). */
export async function record(
  { layout }: Gateway,
  from: number,
  to: number,
  draftOf: (n: number) => NewEvent,
): Promise<void> {
  const ledger = createLedgerClient(layout.ledgerSocket);
  for (let n = from; n < to;) {
    const appended: Promise<unknown>[] = [];
    while (n < to && appended.length < BATCHES_AT_ONCE) {
      const batch = Array.from({ length: Math.min(BATCH, to - n) }, () => draftOf(n++));
      appended.push(ledger.append(batch, 'any'));
    }
    await Promise.all(appended);
  }
  ledger.close();
}

export const byOperator = (): Pick<NewEvent, 'id' | 'atMs' | 'actor' | 'reason'> => ({
  id: randomUUID(),
  atMs: Date.now(),
  actor: 'operator/bench',
  reason: 'bench',
});
