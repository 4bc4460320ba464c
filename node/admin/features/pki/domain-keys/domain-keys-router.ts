/** Procedures for domain keys. */

import { z } from 'zod';
import { KEYS_OR_TRUST } from '#node/admin/features/pki/certificates/key-access.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const domain = singleLineString(253).min(3);

export const domainKeysRouter = router({
  list: queryProcedure({
    ...KEYS_OR_TRUST,
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.domainKeys.list()),

  renew: mutationProcedure({ access: 'certificates', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, technology: z.enum(['smime', 'openpgp']), reason: optionalReason }))
    .mutation(forwardTo((services) => services.domainKeys.renew)),

  retire: mutationProcedure({
    access: 'certificates',
    scope: 'gateway',
    discloses: 'nothing',
    weakensSecurity: true,
  })
    .input(z.strictObject({ domain, reason }))
    .mutation(forwardTo((services) => services.domainKeys.retire)),
});
