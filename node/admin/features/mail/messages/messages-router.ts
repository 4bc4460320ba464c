/** Procedures for message tracking across all gateways. They return traces, never message content. */

import { z } from 'zod';
import { orderInput } from '#node/admin/server/api/page-input.ts';
import { type ReadDeclaration, traceSearch } from '#node/admin/server/api/procedure-meta.ts';
import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { createFlowQuery, FLOW_RANGES } from '#node/history/traces/flow/flow-steps.ts';
import { MESSAGE_STATES } from '#node/history/traces/model/message-status.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { ROWS_MAX, TEXT_CHARS_MAX, traceFilters } from '#node/history/traces/queries/trace-query.ts';
import { findMessage, listMessages } from './search-messages.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminContext {
    readonly trace: ClusterTraces;
  }
}

const LIST_ROWS_MAX = 10 * ROWS_MAX;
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
