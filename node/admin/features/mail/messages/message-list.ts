/**
 * The list of mails in the order and length that an operator asks for.
 *
 * The index knows one order, that of time, in both directions. Any other is made of one answer: the newest mails that fit are
 * sorted, and `next` leads to older ones. So no question costs more than ten searches, however many traces there are.
 */
import { sortedRows } from '#node/admin/server/api/sorted-rows.ts';
import { type ClusterTraces, type MailPage, mergeUnreachable } from './cluster-traces.ts';
import { ROWS_MAX } from './trace-query.ts';
import type { TraceSearch } from './trace-search.ts';

export const LIST_ROWS_MAX = 10 * ROWS_MAX;
const GATHER_MS_MAX = 4_000; // Each search may wait for a silent gateway; then the answer is shorter, and has `next`.

export interface ListRequest extends Omit<TraceSearch, 'isOldestFirst'> {
  /** A field of the row, with `-` before it for downwards; absent: `-atMs`. */
  readonly order?: string | undefined;
}

export async function listMessages(
  traces: Pick<ClusterTraces, 'search'>,
  { order = '-atMs', limit, ...query }: ListRequest,
): Promise<MailPage> {
  const request: Omit<TraceSearch, 'limit'> = order === 'atMs' ? { ...query, isOldestFirst: true } : query;
  const endMs = Date.now() + GATHER_MS_MAX;
  const pages: MailPage[] = [];
  let { before } = query;
  for (let left = limit; left > 0; left -= ROWS_MAX) {
    const page = await traces.search({ ...request, before, limit: Math.min(left, ROWS_MAX) });
    pages.push(page);
    before = page.next;
    if (before === null || Date.now() > endMs) break;
  }
  const rows = pages.flatMap((page) => page.rows);
  return {
    rows: order.endsWith('atMs') ? rows : sortedRows(rows, order),
    next: before,
    silent: mergeUnreachable(pages.flatMap(({ silent }) => silent)),
  };
}
