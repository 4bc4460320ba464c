/** All rows of a list that the gateway gives page by page, for a file. */
import type { SomeRows } from './list-view.ts';

const PAGE_ROWS = 2_000; // The gateway gives no more at once.

export async function allPages<Row>(
  ask: (request: {
    page: number;
    pageRows: number;
  }) => Promise<{ readonly rows: readonly Row[]; readonly total: number }>,
): Promise<Row[]> {
  const all: Row[] = [];
  for (let page = 0; ; page++) {
    const { rows, total } = await ask({ page, pageRows: PAGE_ROWS });
    all.push(...rows);
    if ((page + 1) * PAGE_ROWS >= total) return all;
  }
}

interface Piece<Row> extends Omit<SomeRows<Row>, 'rest'> {
  /** Where the list goes on; null: it has ended. */
  readonly next: string | null;
}

/** Of a list that may be endless: `piecesMax` answers make a file, and `rest` the next one. */
export async function followedRows<Row>(
  ask: (next: string | null) => Promise<Piece<Row>>,
  piecesMax: number,
  from: string | null = null,
): Promise<SomeRows<Row>> {
  const pieces: Piece<Row>[] = [];
  let next = from;
  do {
    const piece = await ask(next);
    pieces.push(piece);
    next = piece.next;
  } while (next !== null && pieces.length < piecesMax);
  return {
    rows: pieces.flatMap(({ rows }) => rows),
    gaps: [...new Set(pieces.flatMap(({ gaps = [] }) => gaps))],
    ...(next !== null && { rest: () => followedRows(ask, piecesMax, next) }),
  };
}
