/** Procedures for DKIM keys and for authenticating incoming mail. */
import { z } from 'zod';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const domain = singleLineString(253).min(3);
const name = singleLineString(63).min(1);

export const dkimRouter = router({
  state: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.dkim.state()),

  /** Generates keys without activating them. */
  make: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.dkim.create)),

  /** Looks up the keys' records in DNS. */
  look: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ domain, name }))
    .mutation(({ ctx, input }) => ctx.services.dkim.checkRecords(input)),

  /** Starts signing with these keys. */
  use: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, name, unchecked: z.boolean().optional(), reason: optionalReason }))
    .mutation(forwardTo((services) => services.dkim.activate)),

  stop: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.dkim.deactivate)),

  revoke: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, name, reason }))
    .mutation(forwardTo((services) => services.dkim.revoke)),

  /** Sets which listeners authenticate incoming mail, and whether the results get an ARC seal. */
  chooseChecks: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({
        listeners: z.union([z.literal('all'), z.array(singleLineString(100).min(1)).max(100)]),
        seals: z.boolean(),
        sealer: domain.nullable(),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.dkim.setChecks)),
});
