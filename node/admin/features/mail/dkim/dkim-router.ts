/** Procedures for DKIM keys and for authenticating incoming mail. */
import { z } from 'zod';
import {
  change,
  forwardTo,
  line,
  optionalReason,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';

const domain = line(253).min(3);
const name = line(63).min(1);

export const dkimRouter = router({
  state: read({ access: 'mail-flow', scope: 'gateway', past: true, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.services.dkim.state(),
  ),

  /** Generates keys without activating them. */
  make: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.dkim.create)),

  /** Looks up the keys' records in DNS. */
  look: read({ access: 'mail-flow', scope: 'gateway', past: false, discloses: 'nothing' })
    .input(z.strictObject({ domain, name }))
    .mutation(({ ctx, input }) => ctx.services.dkim.checkRecords(input)),

  /** Starts signing with these keys. */
  use: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, name, unchecked: z.boolean().optional(), reason: optionalReason }))
    .mutation(forwardTo((services) => services.dkim.activate)),

  stop: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.dkim.deactivate)),

  revoke: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, name, reason }))
    .mutation(forwardTo((services) => services.dkim.revoke)),

  /** Sets which listeners authenticate incoming mail, and whether the results get an ARC seal. */
  chooseChecks: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({
        listeners: z.union([z.literal('all'), z.array(line(100).min(1)).max(100)]),
        seals: z.boolean(),
        sealer: domain.nullable(),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.dkim.setChecks)),
});
