/** Procedures for upgrading all gateways. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import {
  changeCluster,
  readCluster,
  readClusterStatus,
} from '#node/admin/features/system/cluster/cluster-procedures.ts';
import { optionalReason } from '#node/admin/server/api/text-input.ts';
import { actorFromContext, forwardTo, mutationProcedure, router } from '#node/admin/server/api/trpc.ts';

/** deb-version(7), without an epoch. */
const version = z.string().regex(/^\d[A-Za-z0-9.+~-]{0,63}$/, FIELD_MESSAGES.version);
const withoutDrain = z.boolean().default(false);
/** The default allows a gateway 150 seconds to stop, plus time to unpack and start. */
const minutes = z.number().int().min(1).max(240).default(5);

export const upgradeRouter = router({
  status: readClusterStatus.query(({ ctx }) => ctx.services.upgrade.status()),
  plan: readCluster
    .input(z.strictObject({ version: version.optional(), withoutDrain }))
    .query(({ ctx, input }) => ctx.services.upgrade.plan(input)),
  begin: mutationProcedure({
    access: 'cluster',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true, // An upgrade cannot be undone.
    sensitiveAction: 'change-system',
  })
    .input(z.strictObject({ version, withoutDrain, minutes, reason: optionalReason }))
    .mutation(forwardTo((services) => services.upgrade.begin)),
  /** Resumes an upgrade that has stopped. */
  goOn: changeCluster
    .input(z.strictObject({ withoutDrain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.upgrade.resume)),
  cancel: changeCluster
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx, input }) => ctx.services.upgrade.cancel(actorFromContext(ctx, input.reason))),
});
