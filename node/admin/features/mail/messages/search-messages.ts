/** Finds messages in the traces of all gateways: a list by search terms, or one message by its ID. */

import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { sortedRows } from '#node/admin/server/api/sorted-rows.ts';
import { extractTimeMs } from '#node/history/traces/model/build-trace.ts';
import {
  type ClusterTraces,
  type MessagePage,
  mergeUnreachable,
} from '#node/history/traces/queries/cluster-traces.ts';
import { ROWS_MAX } from '#node/history/traces/queries/trace-query.ts';
import type { TraceSearch } from '#node/history/traces/search-index/trace-search.ts';
import { extractSpoolId, isSystemMailId } from '#node/storage/spool/spool-id.ts';

const SEARCHES_MAX = 10;
const LIST_TIMEOUT_MS = 4_000; // Each search may wait for an unreachable gateway. After this, return a short page with `next`.

export interface ListRequest extends Omit<TraceSearch, 'isOldestFirst' | 'matchesAnyPart'> {
  /** A row field, prefixed with `-` for descending order. Defaults to `-atMs`. */
  readonly order?: string | undefined;
}

/**
 * Lists messages in the requested order and quantity.
 *
 * The index is ordered only by time, in either direction. Any other order applies within one response: the newest
 * matches are sorted, and `next` leads to older ones. A request therefore costs at most ten searches, however many
 * traces exist.
 */
export async function listMessages(
  traces: Pick<ClusterTraces, 'search'>,
  { order = '-atMs', limit, ...query }: ListRequest,
): Promise<MessagePage> {
  // These two fields are set only when needed, because gateways running an earlier version do not respond to a search that has them.
  const request: Omit<TraceSearch, 'limit'> = {
    ...query,
    ...(order === 'atMs' && { isOldestFirst: true }),
    ...((query.search || query.from || query.to) && { matchesAnyPart: true }),
  };
  const deadlineMs = Date.now() + LIST_TIMEOUT_MS;
  const pages: MessagePage[] = [];
  let { before } = query;
  let remaining = limit;
  while (remaining > 0 && pages.length < SEARCHES_MAX) {
    const page = await traces.search({ ...request, before, limit: Math.min(remaining, ROWS_MAX) });
    pages.push(page);
    remaining -= page.rows.length + (page.rejections?.length ?? 0);
    before = page.next;
    if (before === null || Date.now() > deadlineMs) break;
  }
  const rows = pages.flatMap((page) => page.rows);
  return {
    rows: order.endsWith('atMs') ? rows : sortedRows(rows, order),
    ...(query.rejected && { rejections: pages.flatMap(({ rejections = [] }) => rejections) }),
    next: before,
    ...(before !== null && { stoppedAtMs: extractTimeMs(before) }),
    silent: mergeUnreachable(pages.flatMap(({ silent: unreachable }) => unreachable)),
  };
}

/** Searches for the message if no trace has exactly this ID. */
export async function findMessage(traces: Pick<ClusterTraces, 'get' | 'search'>, id: string) {
  const requestedId = extractSpoolId(id) ?? id;
  const result = await traces.get(requestedId);
  if (result.mail !== null) return result;
  const matches = await traces.search({ search: requestedId, state: null, before: null, limit: ROWS_MAX });
  if (isSystemMailId(requestedId) && matches.rows[0]) return traces.get(matches.rows[0].spoolId);
  const candidates = matches.rows.filter(({ spoolId }) => spoolId.startsWith(requestedId));
  if (candidates.length === 0) return result;
  const shortIdCandidates = candidates.map(({ spoolId, recipients }) => ({ id: spoolId, recipients }));
  return traces.get(resolveShortId(requestedId, shortIdCandidates, 'policy.noMessage').id);
}
