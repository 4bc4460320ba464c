/** Procedures for four-eyes approval: pending requests, and the policy that says which actions need approval. */

import { z } from 'zod';
import { APPROVABLE_ACTIONS } from '#domain/admin/approvals/approval-policy.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';

const ID_CHARS_MAX = 36; // A UUID or a prefix of one.

const approvableActions = ({ access, caller }: AdminContext) =>
  caller ? access.approvableWith(caller.procedures) : [];

export const viewerOf = (ctx: AdminContext) => ({
  actor: ctx.caller?.actor ?? '',
  acts: approvableActions(ctx),
  seesAll: ctx.caller?.procedures.has('audit.events') ?? false,
});

export const approvalsRouter = router({
  list: read({ access: 'approver', scope: 'gateway', past: true, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.services.approvals.list(viewerOf(ctx)),
  ),

  decide: change({
    access: 'approver',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    tokens: false,
  })
    .input(z.strictObject({ id: line(ID_CHARS_MAX), decision: z.enum(['approve', 'decline']), reason }))
    .mutation(({ ctx, input: { id, decision, reason } }) => {
      return ctx.services.approvals.decide(
        { id, decision, acts: approvableActions(ctx) },
        actorOf(ctx, reason),
      );
    }),

  policy: read({ access: 'approver', scope: 'gateway', past: true, discloses: 'nothing' }).query(
    async ({ ctx }) => ({
      ...(await ctx.services.approvals.policy()),
      ownActs: APPROVABLE_ACTIONS.filter((act) => approvableActions(ctx).includes(act)),
    }),
  ),

  setPolicy: change({
    access: 'approver',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    tokens: false,
  })
    .input(
      z.strictObject({ acts: z.array(z.enum(APPROVABLE_ACTIONS)).max(APPROVABLE_ACTIONS.length), reason }),
    )
    .mutation(async ({ ctx, input }) => {
      const { demandedFor } = await ctx.services.approvals.policy();
      const changed = APPROVABLE_ACTIONS.filter(
        (act) => demandedFor.includes(act) !== input.acts.includes(act),
      );
      const forbiddenActions = changed.filter((act) => !approvableActions(ctx).includes(act));
      if (forbiddenActions.length > 0) {
        throw new AdminRefusal(
          'not-allowed',
          `You can change this only for actions that you may perform yourself, which excludes ${forbiddenActions.join(', ')}.`,
        );
      }
      await ctx.services.approvals.setPolicy({ acts: input.acts }, actorOf(ctx, input.reason));
    }),
});
