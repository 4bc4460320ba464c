/** Procedures for the events that a recovery missed, and that a returning gateway brought back. */
import { z } from 'zod';
import { readCluster } from '#node/admin/features/system/cluster/cluster-procedures.ts';
import { weakeningHooks } from '#node/admin/server/api/exposure.ts';
import { pageInput } from '#node/admin/server/api/page-input.ts';
import { reason } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const id = z.string().min(1).max(100);

const CHANGE = { access: 'cluster', scope: 'gateway', discloses: 'nothing', dangerous: true } as const;

export const divergencesRouter = router({
  list: readCluster.query(({ ctx }) => ctx.services.divergences.list()),
  /** Diverged events are as confidential as the audit log. */
  events: queryProcedure({ access: 'log', scope: 'gateway', discloses: 'nothing', supportsPastView: false })
    .input(z.strictObject({ id, ...pageInput('atMs', 'actor', 'kind') }))
    .query(({ ctx, input }) => ctx.services.divergences.events(input)),
  merge: mutationProcedure({ ...CHANGE, sensitiveAction: 'recover-cluster' })
    .input(z.strictObject({ id, reason }))
    .mutation(forwardTo((services) => services.divergences.merge)),
  dismiss: mutationProcedure({
    ...CHANGE,
    weakensSecurity: weakeningHooks<{ force: boolean }>({ when: ({ force }) => force }),
  })
    .input(z.strictObject({ id, force: z.boolean().default(false), reason }))
    .mutation(forwardTo((services) => services.divergences.dismiss)),
});
