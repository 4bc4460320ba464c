/**
 * Copies the rows that one server's users are waiting for, without the leases and pauses of replicator.ts. A failure is not
 * reported here: the user's wait has a limit, and the next replication copies the row anyway.
 */
import { AWAITED_ROWS_MAX, type AwaitedRow } from '#node/partners/webmail/protocol/poll.ts';
import type { ServerClient } from './server-client.ts';

export class AwaitedRowCopier {
  /** The IDs of the rows with a request in progress. The server is not trusted, so their number is limited. */
  readonly #active = new Set<string>();

  copy(from: ServerClient, others: readonly ServerClient[], rows: readonly AwaitedRow[]): void {
    for (const row of rows) {
      if (this.#active.has(row.id) || this.#active.size >= AWAITED_ROWS_MAX) continue;
      this.#active.add(row.id);
      void copyRow(from, others, row).then(() => this.#active.delete(row.id));
    }
  }
}

/** Resolves when all its requests have ended. A failed copy is not confirmed, because another gateway may succeed. */
async function copyRow(
  from: ServerClient,
  others: readonly ServerClient[],
  { id, key, row }: AwaitedRow,
): Promise<void> {
  const copies = others.map((to) => to.mergeRows({ body: { rows: [{ key, row }] } }));
  const firstCopy = copies.length > 0 ? Promise.any(copies) : Promise.resolve();
  const confirmation = firstCopy.then(() => from.confirmAwaitedRow({ params: { id } }));
  await Promise.allSettled([...copies, confirmation]);
}
