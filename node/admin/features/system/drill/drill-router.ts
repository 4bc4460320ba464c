/** Procedures for the failover drill. */
import { z } from 'zod';
import { DRILL_SERVICES } from '#domain/admin/system/drill-report.ts';
import {
  changeCluster,
  readCluster,
  readClusterStatus,
} from '#node/admin/features/system/cluster/cluster-procedures.ts';
import { optionalReason } from '#node/admin/server/api/text-input.ts';
import { forwardTo, router } from '#node/admin/server/api/trpc.ts';

/** Services that are not meant to be reached through the service address. */
const skip = z.array(z.enum(DRILL_SERVICES)).max(DRILL_SERVICES.length).default([]);

export const drillRouter = router({
  status: readClusterStatus.query(({ ctx }) => ctx.services.drill.status()),
  plan: readCluster.input(z.strictObject({ skip })).query(({ ctx, input }) => ctx.services.drill.plan(input)),
  start: changeCluster
    .input(z.strictObject({ skip, reason: optionalReason }))
    .mutation(forwardTo((services) => services.drill.start)),
});
