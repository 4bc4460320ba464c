/** Fetches all rows of a paginated list, for export. */
import type { PartialRows } from './list-view.ts';

const PAGE_ROWS = 2_000; // The server's maximum page size.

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
  /** The cursor of the next batch, or null at the end. */
  readonly next: string | null;
}

/** For lists of unbounded length. Fetches up to `batchesMax` batches for one file; `rest` fetches the next file. */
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
