/** Procedures for domain key discovery. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { KEYS_OR_TRUST } from '#node/admin/features/pki/certificates/key-access.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const domain = singleLineString(253).min(3);
const signingKey = z.string().regex(/^[0-9a-f]{64}$/, FIELD_MESSAGES.sha256);
const ACCESS = { access: 'certificates', scope: 'gateway', discloses: 'nothing' } as const;

export const discoveryRouter = router({
  state: queryProcedure({ ...ACCESS, ...KEYS_OR_TRUST, supportsPastView: true }).query(({ ctx }) =>
    ctx.services.discovery.state(),
  ),

  publish: mutationProcedure(ACCESS)
    .input(z.strictObject({ domain, newSigningKey: z.boolean().default(false), reason: optionalReason }))
    .mutation(forwardTo((services) => services.discovery.publish)),

  withdraw: mutationProcedure({ ...ACCESS, weakensSecurity: true })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.discovery.withdraw)),

  /** Changes nothing, but is a mutation because it queries other servers. */
  check: mutationProcedure(ACCESS)
    .input(z.strictObject({ domain }))
    .mutation(({ ctx, input }) => ctx.services.discovery.check(input)),

  lookUp: mutationProcedure({ ...ACCESS, sensitiveAction: 'change-keys' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.discovery.lookUp)),

  review: mutationProcedure({
    ...ACCESS,
    sensitiveAction: defineExposure<{ approve: boolean }>('change-keys', { when: ({ approve }) => approve }),
  })
    .input(z.strictObject({ domain, signingKey, approve: z.boolean(), reason }))
    .mutation(forwardTo((services) => services.discovery.review)),

  forget: mutationProcedure({ ...ACCESS, sensitiveAction: 'change-keys' })
    .input(z.strictObject({ domain, reason }))
    .mutation(forwardTo((services) => services.discovery.forget)),
});
