/** Procedures for key servers: which ones are queried, and manual search. */

import { z } from 'zod';
import { keySearchSchema } from '#domain/pki/partners/key-search.ts';
import { KEYS_OR_TRUST } from '#node/admin/features/pki/certificates/key-access.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

export const keySearchRouter = router({
  state: queryProcedure({
    ...KEYS_OR_TRUST,
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.keySearch.state()),

  set: mutationProcedure({
    access: 'trust',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: defineExposure<object>('change-trust', {
      before: async (_, { keySearch }) => ({ search: (await keySearch.state()).search }),
      exemptPaths: ['search.waitMs'],
    }),
  })
    .input(z.strictObject({ search: keySearchSchema, reason }))
    .mutation(forwardTo((services) => services.keySearch.set)),

  /** Changes nothing, but is a mutation because it reveals an intended recipient to third parties. */
  find: mutationProcedure({ access: 'certificates', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(z.strictObject({ address: singleLineString(320).min(3) }))
    .mutation(({ ctx, input }) => ctx.services.keySearch.find(input)),
});
