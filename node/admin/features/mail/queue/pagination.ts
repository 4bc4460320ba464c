/**
 * Cursor pagination for waiting messages. Each row has a cursor that sorts identically on every gateway, and a page
 * starts after the previous page's last cursor. No message is skipped when others leave in the meantime, and a gateway
 * never sends more than one page.
 */
import type { CursorPage, CursorRequest, QuarantineRow, QueuedRow } from './queue-types.ts';

const TEXT_CHARS = 200; // Texts that differ only after this are sorted by time.
const TIME_DIGITS = 14;
export const CURSOR_CHARS_MAX = 500; // Text, time and the longest ID.

/** `field` is the row field to sort by. */
export type CursorGetter<Row> = (row: Row, field: string) => string;

const toSortable = (value: number): string => String(Math.floor(value)).padStart(TIME_DIGITS, '0');

function buildCursor(text: string | undefined, atMs: number, id: string): string {
  const sortText = text === undefined ? '' : text.toLowerCase().slice(0, TEXT_CHARS).toWellFormed();
  return `${sortText} ${toSortable(atMs)} ${id}`;
}

export const queuedCursor: CursorGetter<QueuedRow> = (row, field) => {
  const { sender, waiting, lastAnswer, attempts, nextAttemptMs, queuedAtMs, queueId } = row;
  const numericValue = { attempts, nextAttemptMs }[field] ?? null;
  const text =
    numericValue === null ? { sender, recipients: waiting[0], lastAnswer }[field] : toSortable(numericValue);
  return buildCursor(text, queuedAtMs, queueId);
};

export const quarantineCursor: CursorGetter<QuarantineRow> = (
  { sender, recipients, rule, reason, heldAtMs, holdId },
  field,
) => buildCursor({ sender, recipients: recipients[0], reason: rule ?? reason }[field], heldAtMs, holdId);

/** `hasMore` says that further rows exist beyond those in `rows`. */
export function pageAfterCursor<Row>(
  rows: readonly Row[],
  getCursor: CursorGetter<NoInfer<Row>>,
  { order = '', after, limit }: CursorRequest,
  hasMore = false,
): CursorPage<Row> {
  const sign = order.startsWith('-') ? -1 : 1;
  const compare = (a: string, b: string): number => {
    if (a === b) return 0;
    return a < b ? -sign : sign;
  };
  const field = order.replace(/^-/, '');
  const rest = rows
    .map((row) => ({ row, cursor: getCursor(row, field) }))
    .filter(({ cursor }) => !after || compare(cursor, after) > 0)
    .sort((a, b) => compare(a.cursor, b.cursor));
  const page = rest.slice(0, limit);
  const next = hasMore || rest.length > limit ? (page.at(-1)?.cursor ?? null) : null;
  return { rows: page.map(({ row }) => row), next };
}

/** One gateway's list. `name` is empty on a standalone gateway. */
export interface NamedList<List> {
  readonly name: string;
  readonly list: List;
}

/** Merges the same page from several gateways. */
export function mergePages<Row>(
  lists: readonly NamedList<CursorPage<Row>>[],
  getCursor: CursorGetter<Row>,
  request: CursorRequest,
): CursorPage<Row & { readonly gateway: string }> {
  const rows = lists.flatMap(({ name, list }) => list.rows.map((row) => ({ ...row, gateway: name })));
  const hasMore = lists.some(({ list }) => list.next !== null);
  return pageAfterCursor(rows, getCursor, request, hasMore);
}
