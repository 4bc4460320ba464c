/** All rows of a list that the gateway gives page by page, for a file. */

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
