/** Procedures about mails that passed, on all gateways: never their content, only their trace. */

import { z } from 'zod';
import { orderInput } from '#node/admin/server/api/page-input.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { read, router } from '#node/admin/server/api/trpc.ts';
import { spoolIdIn } from '#node/storage/spool/spool-id.ts';
import type { ClusterTraces } from './cluster-traces.ts';
import { FLOW_RANGES, flowQuery } from './flow-steps.ts';
import { LIST_ROWS_MAX, listMessages } from './message-list.ts';
import { MAIL_STATES } from './trace-model.ts';
import { ROWS_MAX, TEXT_CHARS_MAX, traceFilters } from './trace-query.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminContext {
    readonly trace: ClusterTraces;
  }
}

const ID_CHARS_MAX = 200;

export const messagesRouter = router({
  list: read({
    access: 'mails',
    roles: ['network-operator', 'policy-operator'],
    alsoIn: ['queue', 'rules'],
    scope: 'organisation',
    past: false,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        search: z.string().trim().max(TEXT_CHARS_MAX).default(''),
        ...traceFilters,
        state: z.enum(MAIL_STATES).nullable().default(null),
        /** `next` of the page before; null = the first page. */
        before: z.string().max(200).nullable().default(null),
        limit: z.number().int().min(1).max(LIST_ROWS_MAX).default(25),
        /** `atMs`: oldest first. Other fields sort the rows of one answer, which are the newest that fit. */
        order: orderInput('atMs', 'sender', 'recipients', 'state'),
      }),
    )
    .query(({ ctx, input }) => listMessages(ctx.trace, input)),

  flow: read({
    access: 'mails',
    roles: ['network-operator', 'policy-operator', 'system-operator'],
    alsoIn: ['system'],
    scope: 'gateway',
    past: false,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        range: z.enum(FLOW_RANGES).default('24h'),
        /** Of the reader's clock, so that days begin at midnight there. */
        aheadOfUtcMinutes: z.number().int().min(-720).max(840).default(0),
      }),
    )
    .query(({ ctx, input }) => ctx.trace.flow(flowQuery(input.range, Date.now(), input.aheadOfUtcMinutes))),

  get: read({
    access: 'mails',
    roles: ['network-operator', 'policy-operator'],
    alsoIn: ['queue', 'rules'],
    scope: 'organisation',
    past: false,
    discloses: 'nothing',
  })
    // Also the beginning of an id, or the id of what was made of the mail.
    .input(z.strictObject({ spoolId: z.string().min(1).max(ID_CHARS_MAX) }))
    .query(async ({ ctx, input }) => {
      const entered = spoolIdIn(input.spoolId) ?? input.spoolId;
      const story = await ctx.trace.get(entered);
      if (story.mail !== null) return story;
      const found = await ctx.trace.search({ search: entered, state: null, before: null, limit: ROWS_MAX });
      const candidates = found.rows.filter(({ spoolId }) => spoolId.startsWith(entered));
      if (candidates.length === 0) return story;
      const all = candidates.map(({ spoolId: id, recipients }) => ({ id, recipients }));
      return ctx.trace.get(resolveShortId(entered, all, '').id);
    }),
});
