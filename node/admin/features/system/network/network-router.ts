/** Procedures for this host's network: view it, try a change, and keep or revert it. */

import { z } from 'zod';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { optionalReason } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { networkChangeSchema, TRIAL_SECONDS_MAX } from '#node/host/network/network-change.ts';

const TRIAL_SECONDS = 300; // Time to open the admin UI at its new address and sign in with 2FA.

const trialInput = z.strictObject({ id: z.uuid(), reason: optionalReason });

export const networkRouter = router({
  view: queryProcedure({
    access: 'network',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.network.view()),

  try: mutationProcedure({
    access: 'network',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true, // Whoever is the host's DNS server or router can read its traffic.
    sensitiveAction: defineExposure<object>('change-mail-flow', { requiresResubmit: true }),
  })
    .input(
      z.strictObject({
        change: networkChangeSchema,
        seconds: z.number().int().min(1).max(TRIAL_SECONDS_MAX).default(TRIAL_SECONDS),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.network.beginTrial)),

  keep: mutationProcedure({ access: 'network', scope: 'gateway', discloses: 'nothing' })
    .input(trialInput)
    .mutation(forwardTo((services) => services.network.keep)),

  undo: mutationProcedure({ access: 'network', scope: 'gateway', discloses: 'nothing' })
    .input(trialInput)
    .mutation(forwardTo((services) => services.network.undo)),
});
