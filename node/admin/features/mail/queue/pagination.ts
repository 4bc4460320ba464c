/**
 * Pages of waiting mails. Each row has a place, a text that sorts the same way on every gateway, and a page begins behind the
 * place at which the one before ended. So no mail is left out when others leave meanwhile, and a gateway never sends more than a page.
 */
import type { CursorRequest, HeldRow, QueuedRow, WaitingPage } from './queue-types.ts';

const TEXT_CHARS = 200; // Texts that differ later are sorted by time.
const TIME_DIGITS = 14;
export const CURSOR_CHARS_MAX = 500; // Text, time and the longest id.

/** `field`: of the row, as an order names it. */
export type CursorOf<Row> = (row: Row, field: string) => string;

function place(text: string | undefined, atMs: number, id: string): string {
  const first = text === undefined ? '' : text.toLowerCase().slice(0, TEXT_CHARS).toWellFormed();
  return `${first} ${String(Math.floor(atMs)).padStart(TIME_DIGITS, '0')} ${id}`;
}

export const queuedCursor: CursorOf<QueuedRow> = (
  { sender, waiting, lastAnswer, queuedAtMs, queueId },
  field,
) => place({ sender, recipients: waiting[0], lastAnswer }[field], queuedAtMs, queueId);

export const heldCursor: CursorOf<HeldRow> = (
  { sender, recipients, rule, reason, heldAtMs, holdId },
  field,
) => place({ sender, recipients: recipients[0], reason: rule ?? reason }[field], heldAtMs, holdId);

/** `hasMore`: behind these rows there are others, which were not given. */
export function pageAfterCursor<Row>(
  all: readonly Row[],
  placeOf: CursorOf<NoInfer<Row>>,
  { order = '', after, limit }: CursorRequest,
  hasMore = false,
): WaitingPage<Row> {
  const sign = order.startsWith('-') ? -1 : 1;
  const compare = (a: string, b: string): number => (a < b ? -sign : sign * Number(a > b));
  const field = order.replace(/^-/, '');
  const rest = all
    .map((row) => ({ row, at: placeOf(row, field) }))
    .filter(({ at }) => !after || compare(at, after) > 0)
    .sort((a, b) => compare(a.at, b.at));
  const page = rest.slice(0, limit);
  const next = hasMore || rest.length > limit ? (page.at(-1)?.at ?? null) : null;
  return { rows: page.map(({ row }) => row), next };
}

/** What one gateway has; `name` is empty on a gateway on its own. */
export interface NamedList<List> {
  readonly name: string;
  readonly list: List;
}

/** The same page of several gateways as one. */
export function mergePages<Row>(
  lists: readonly NamedList<WaitingPage<Row>>[],
  placeOf: CursorOf<Row>,
  request: CursorRequest,
): WaitingPage<Row & { readonly gateway: string }> {
  return pageAfterCursor(
    lists.flatMap(({ name, list }) => list.rows.map((row) => ({ ...row, gateway: name }))),
    placeOf,
    request,
    lists.some(({ list }) => list.next !== null),
  );
}
