/** Procedures for four-eyes approval: pending requests, and the policy that says which actions need approval. */

import { z } from 'zod';
import { APPROVABLE_ACTIONS } from '#domain/admin/approvals/approval-policy.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';

const ID_CHARS_MAX = 36; // A UUID or a prefix of one.

const approvableActions = ({ access, caller }: AdminContext) =>
  caller ? access.approvableActions(caller.procedures) : [];

export const toApprovalViewer = (ctx: AdminContext) => ({
  actor: ctx.caller?.actor ?? '',
  permittedActions: approvableActions(ctx),
  canViewAll: ctx.caller?.procedures.has('audit.events') ?? false,
});

/** Keeps the approver's session for the re-authentication check, but not its ID, which is not the requester's. */
async function requesterContext(ctx: AdminContext, requester: string): Promise<AdminContext> {
  const caller = await ctx.signIn.resolveRequester(requester);
  if (caller === null) throw new AdminRefusal('not-allowed', 'approvals.onlyRequester');
  const session = ctx.caller?.session;
  return ctx.forCaller({ ...caller, ...(session && { session: { ...session, id: '' } }) });
}

export const approvalsRouter = router({
  list: queryProcedure({
    access: 'approver',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.approvals.list(toApprovalViewer(ctx))),

  decide: mutationProcedure({
    access: 'approver',
    scope: 'organisation',
    discloses: 'nothing',
    dangerous: true,
    allowApiTokens: false,
  })
    .input(
      z.strictObject({
        id: singleLineString(ID_CHARS_MAX),
        decision: z.enum(['approve', 'decline']),
        reason,
      }),
    )
    .mutation(({ ctx, input: { id, decision, reason } }) => {
      return ctx.services.approvals.decide(
        { id, decision, permittedActions: approvableActions(ctx) },
        actorFromContext(ctx, reason),
      );
    }),

  policy: queryProcedure({
    access: 'approver',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(async ({ ctx }) => ({
    ...(await ctx.services.approvals.policy()),
    ownActs: ctx.caller?.organisation
      ? []
      : APPROVABLE_ACTIONS.filter((action) => approvableActions(ctx).includes(action)),
  })),

  setPolicy: mutationProcedure({
    access: 'approver',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    allowApiTokens: false,
  })
    .input(
      z.strictObject({ acts: z.array(z.enum(APPROVABLE_ACTIONS)).max(APPROVABLE_ACTIONS.length), reason }),
    )
    .mutation(async ({ ctx, input }) => {
      const { demandedFor } = await ctx.services.approvals.policy();
      const changed = APPROVABLE_ACTIONS.filter(
        (action) => demandedFor.includes(action) !== input.acts.includes(action),
      );
      const forbiddenActions = changed.filter((action) => !approvableActions(ctx).includes(action));
      if (forbiddenActions.length > 0) {
        throw new AdminRefusal('not-allowed', 'approvals.actionsForbidden', { actions: forbiddenActions });
      }
      await ctx.services.approvals.setPolicy({ acts: input.acts }, actorFromContext(ctx, input.reason));
    }),

  /** Content protection: any access to messages and passwords needs approval, recent authentication and a named token scope. */
  setProtection: mutationProcedure({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
  })
    .input(z.strictObject({ enabled: z.boolean(), reason }))
    .mutation(forwardTo((services) => services.approvals.setProtection)),

  /**
   * Replays the call stored with the caller's approved request, including its checks. With `asApprover`,
   * the caller is the one who approved it, and the call is made in the requester's name and with the requester's rights.
   */
  carryOut: mutationProcedure({
    access: 'approver',
    scope: 'organisation',
    discloses: 'nothing',
    allowApiTokens: false,
  })
    .input(z.strictObject({ id: singleLineString(ID_CHARS_MAX), asApprover: z.boolean().default(false) }))
    .mutation(async ({ ctx, input }): Promise<{ procedure: string; note: string }> => {
      const { id, asApprover } = input;
      const { actor } = actorFromContext(ctx, '');
      const call = await ctx.services.guard.getApprovedCall(id, actor, { asApprover });
      const context = asApprover ? await requesterContext(ctx, call.requester) : ctx;
      const procedure = ctx.access.procedures.find(({ name }) => name === call.procedure);
      if (!procedure) throw new AdminRefusal('unknown', 'approvals.fromNewerVersion');
      // A change of settings reports its failure in the response.
      const result = (await procedure.call(context, call.input)) as
        | { kind?: string; problem?: string }
        | undefined;
      if (result?.kind === 'put-back')
        throw new AdminRefusal('not-allowed', 'approvals.rolledBack', { detail: result.problem ?? '' });
      return { procedure: procedure.name, note: result?.problem ?? '' };
    }),
});
