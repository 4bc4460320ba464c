/** Replicates the rows of a database: traces or report counts. */
import { z } from 'zod';
import { type Row, type RowStore, rowPageSchema } from '#node/storage/trace/change-log.ts';
import type { HistoryPart } from './history-part.ts';

/** `admit` removes whatever this gateway has erased or expired. */
export function createRowPart(store: RowStore, admit: (rows: Row[]) => Row[] = (rows) => rows): HistoryPart {
  return {
    respond: (origin, cursor) => store.readRows(origin, z.string().parse(cursor)),
    async pull(transfer) {
      for (let { cursor } = transfer, hasMore = true; hasMore;) {
        const page = await transfer.request(cursor, rowPageSchema);
        await transfer.store(async () => {
          const rows = admit(page.rows);
          if (rows.length > 0) await store.writeRows(transfer.origin, rows);
        });
        ({ cursor, hasMore } = page);
        transfer.saveCursor(cursor);
      }
    },
  };
}
