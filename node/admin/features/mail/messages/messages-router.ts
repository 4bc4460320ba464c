/** Procedures for message tracking across all gateways. They return traces, never message content. */

import { z } from 'zod';
import { orderInput } from '#node/admin/server/api/page-input.ts';
import { type ReadDeclaration, traceSearch } from '#node/admin/server/api/procedure-meta.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { sortedRows } from '#node/admin/server/api/sorted-rows.ts';
import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { createFlowQuery, FLOW_RANGES } from '#node/history/traces/flow/flow-steps.ts';
import { extractTimeMs } from '#node/history/traces/model/build-trace.ts';
import { MESSAGE_STATES } from '#node/history/traces/model/message-status.ts';
import {
  type ClusterTraces,
  type MessagePage,
  mergeUnreachable,
} from '#node/history/traces/queries/cluster-traces.ts';
import { ROWS_MAX, TEXT_CHARS_MAX, traceFilters } from '#node/history/traces/queries/trace-query.ts';
import type { TraceSearch } from '#node/history/traces/search-index/trace-search.ts';
import { extractSpoolId, isSystemMailId } from '#node/storage/spool/spool-id.ts';

const LIST_ROWS_MAX = 10 * ROWS_MAX;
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

declare module '#node/admin/server/api/context.ts' {
  interface AdminContext {
    readonly trace: ClusterTraces;
  }
}

const ID_CHARS_MAX = 200;

const MESSAGES_ACCESS = {
  access: 'mails',
  roles: ['network-operator', 'policy-operator'],
  additionalAreas: ['queue', 'rules'],
  scope: 'organisation',
  supportsPastView: false,
} as const satisfies Omit<ReadDeclaration, 'discloses'>;

export const messagesRouter = router({
  list: queryProcedure({
    ...MESSAGES_ACCESS,
    discloses: traceSearch('search', ...Object.keys(traceFilters), 'state'),
    expensive: true,
  })
    .input(
      z.strictObject({
        search: z.string().trim().max(TEXT_CHARS_MAX).default(''),
        ...traceFilters,
        state: z.enum(MESSAGE_STATES).nullable().default(null),
        /** `next` from the previous page; null for the first page. */
        before: z.string().max(200).nullable().default(null),
        limit: z.number().int().min(1).max(LIST_ROWS_MAX).default(25),
        /** `atMs` means oldest first. Other fields sort only within one response, which holds the newest matches. */
        order: orderInput('atMs', 'sender', 'recipients', 'state'),
        /** Records the call in the audit log as an export rather than a search. */
        isExport: z.boolean().optional(),
      }),
    )
    .query(({ ctx, input: { isExport: _, ...input } }) => listMessages(ctx.trace, input)),

  /** For queue or quarantine IDs. A mutation only because the list is too long for a URL. */
  summaries: queryProcedure({ ...MESSAGES_ACCESS, discloses: 'nothing' })
    .input(z.strictObject({ ids: z.array(z.string().min(1).max(ID_CHARS_MAX)).max(ROWS_MAX) }))
    .mutation(({ ctx, input }) => ctx.trace.summaries(input.ids)),

  flow: queryProcedure({
    access: 'mails',
    roles: ['network-operator', 'policy-operator', 'system-operator'],
    additionalAreas: ['system'],
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        range: z.enum(FLOW_RANGES).default('24h'),
        /** The reader's UTC offset, so that days start at local midnight. */
        aheadOfUtcMinutes: z.number().int().min(-720).max(840).default(0),
      }),
    )
    .query(({ ctx, input }) =>
      ctx.trace.flow(createFlowQuery(input.range, Date.now(), input.aheadOfUtcMinutes)),
    ),

  get: queryProcedure({ ...MESSAGES_ACCESS, discloses: traceSearch('spoolId') })
    // Also accepts an ID prefix, an ID derived from the message's, or the queue ID of its invitation or receipt.
    .input(z.strictObject({ spoolId: z.string().min(1).max(ID_CHARS_MAX) }))
    .query(({ ctx, input }) => findMessage(ctx.trace, input.spoolId)),
});

/** Searches for the message if no trace has exactly this ID. */
async function findMessage(traces: Pick<ClusterTraces, 'get' | 'search'>, id: string) {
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
