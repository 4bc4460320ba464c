/** Procedures for the master key store. */
import { z } from 'zod';
import { reason } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

export const masterKeyRouter = router({
  status: queryProcedure({
    access: 'cluster',
    roles: 'all',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.masterKey.status()),
  move: mutationProcedure({
    access: 'cluster',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-system',
  })
    .input(z.strictObject({ to: z.enum(['software', 'token']), reason }))
    .mutation(forwardTo((services) => services.masterKey.move)),
});
