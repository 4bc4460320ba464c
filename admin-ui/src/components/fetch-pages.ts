/** All rows of a list that the gateway gives page by page, for a file. */
import type { PartialRows } from './list-view.ts';

const PAGE_ROWS = 2_000; // The gateway gives no more at once.

export async function fetchAllPages<Row>(
  fetchPage: (request: {
    page: number;
    pageRows: number;
  }) => Promise<{ readonly rows: readonly Row[]; readonly total: number }>,
): Promise<Row[]> {
  const all: Row[] = [];
  for (let page = 0; ; page++) {
    const { rows, total } = await fetchPage({ page, pageRows: PAGE_ROWS });
    all.push(...rows);
    if ((page + 1) * PAGE_ROWS >= total) return all;
  }
}

interface Batch<Row> extends Omit<PartialRows<Row>, 'rest'> {
  /** Where the list goes on; null: it has ended. */
  readonly next: string | null;
}

/** Of a list that may be endless: `piecesMax` answers make a file, and `rest` the next one. */
export async function fetchByCursor<Row>(
  fetchPage: (next: string | null) => Promise<Batch<Row>>,
  batchesMax: number,
  from: string | null = null,
): Promise<PartialRows<Row>> {
  const batches: Batch<Row>[] = [];
  let next = from;
  do {
    const batch = await fetchPage(next);
    batches.push(batch);
    next = batch.next;
  } while (next !== null && batches.length < batchesMax);
  return {
    rows: batches.flatMap(({ rows }) => rows),
    gaps: [...new Set(batches.flatMap(({ gaps = [] }) => gaps))],
    ...(next !== null && { rest: () => fetchByCursor(fetchPage, batchesMax, next) }),
  };
}
