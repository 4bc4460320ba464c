/** Procedures for cluster membership and status. */

import { z } from 'zod';
import { requireInlineApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { withoutKeyOwners } from '#node/admin/features/pki/key-availability/key-risks.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { secretDisclosure } from '#node/admin/server/api/procedure-meta.ts';
import { optionalReason, reason } from '#node/admin/server/api/text-input.ts';
import { actorFromContext, forwardTo, mutationProcedure, router } from '#node/admin/server/api/trpc.ts';
import { changeCluster, readCluster, readClusterStatus } from './cluster-procedures.ts';

const role = z.enum(['auto', 'voter', 'gateway', 'standby', 'witness']);

/** A node ID or name. */
const member = z.string().min(1).max(80);

export const clusterRouter = router({
  status: readClusterStatus.query(({ ctx }) => ctx.services.cluster.status()),
  history: readClusterStatus.query(({ ctx }) => ctx.services.cluster.history()),
  plan: readCluster.query(({ ctx }) => ctx.services.cluster.plan()),
  /** Creates a cluster with its failover settings, or nothing. Repeating it completes an interrupted call. */
  init: changeCluster
    .input(z.strictObject({ keepSettings: z.boolean().default(false), reason: optionalReason }))
    .mutation(({ ctx, input }) => {
      const actor = actorFromContext(ctx, input.reason);
      const { cluster, settings } = ctx.services;
      return settings.initCluster(input, actor, (founding) => cluster.init(founding, actor));
    }),
  token: mutationProcedure({
    access: 'cluster',
    scope: 'gateway',
    discloses: secretDisclosure('role'),
    dangerous: true, // The token admits a host, which then receives all keys.
    allowApiTokens: false, // Whoever joins a gateway to the cluster gains full access through its CLI.
    sensitiveAction: 'export-private-key',
  })
    .input(z.strictObject({ role: role.default('auto'), reason: optionalReason }))
    .mutation(forwardTo((services) => services.cluster.token)),
  drain: changeCluster
    .input(z.strictObject({ member, on: z.boolean().default(true), reason: optionalReason }))
    .mutation(forwardTo((services) => services.cluster.drain)),
  draining: readCluster
    .input(z.strictObject({ member }))
    .query(({ ctx, input }) => ctx.services.cluster.draining(input)),
  /** Drains a member and then removes it. */
  takeOut: changeCluster
    .input(
      z.strictObject({
        member,
        toPair: z.boolean().default(false),
        withoutDrain: z.boolean().default(false),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.cluster.takeOut)),
  remove: changeCluster
    .input(
      z.strictObject({
        member,
        toPair: z.boolean().default(false),
        force: z.boolean().default(false),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.cluster.remove)),
  replacePlan: readCluster
    .input(z.strictObject({ member }))
    .query(({ ctx, input }) => ctx.services.cluster.replacePlan(input)),
  replace: mutationProcedure({
    access: 'cluster',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    allowApiTokens: false, // Whoever joins a gateway to the cluster gains full access through its CLI.
    sensitiveAction: defineExposure<object>('change-system', { requiresResubmit: true }),
  })
    .input(z.strictObject({ member, withoutDrain: z.boolean().default(false), reason }))
    .mutation(forwardTo((services) => services.cluster.replace)),
  endReplacement: changeCluster
    .input(z.strictObject({ reason }))
    .mutation(({ ctx, input }) => ctx.services.cluster.endReplacement(actorFromContext(ctx, input.reason))),
  switchoverPlan: readCluster
    .input(z.strictObject({ member: member.optional() }))
    .query(({ ctx, input }) => ctx.services.cluster.switchoverPlan(input)),
  switchover: changeCluster
    .input(z.strictObject({ member: member.optional(), reason: optionalReason }))
    .mutation(forwardTo((services) => services.cluster.switchover)),
  /** The HSM keys that only these members have. Needs no majority. */
  keyLoss: readCluster
    .input(z.strictObject({ members: z.array(member).min(1).max(100) }))
    .query(async ({ ctx, input }) => {
      const loss = await ctx.services.hsmKeys.findLoss(input);
      if (ctx.caller?.procedures.has('certificates.list')) return loss;
      return { ...loss, lost: withoutKeyOwners(loss.lost), sealed: withoutKeyOwners(loss.sealed) };
    }),
  recoverPlan: readCluster.query(({ ctx }) => ctx.services.cluster.recoverPlan()),
  recover: mutationProcedure({
    access: 'cluster',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    approval: 'recover-cluster',
  })
    .input(
      z.strictObject({
        confirmDead: z.array(z.string().min(1).max(80)).max(100),
        cancel: z.boolean().default(false),
        /** The approver's credentials, if four-eyes approval is required. */
        second: z
          .strictObject({
            name: z.string().trim().max(64),
            password: z.string().max(1024),
            code: z.string().max(40).optional(),
          })
          .optional(),
        reason,
      }),
    )
    .mutation(async ({ ctx, input }) => {
      const auditReason = input.cancel
        ? input.reason
        : await requireInlineApproval(ctx, 'recover-cluster', input);
      return ctx.services.cluster.recover(
        { dead: input.confirmDead, cancel: input.cancel },
        actorFromContext(ctx, auditReason),
      );
    }),
});
