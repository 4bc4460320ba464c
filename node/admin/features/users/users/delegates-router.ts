/** Procedures for delegates, who read the mail of absent users. */

import { z } from 'zod';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import type { AppointRequest } from './delegates-service.ts';

const TIME_MS_MAX = 8_640_000_000_000_000; // The range of Date.

const address = singleLineString(320).min(3);
const time = z.number().int().min(0).max(TIME_MS_MAX);

export const delegatesRouter = router({
  list: queryProcedure({
    access: 'people',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.delegates.list()),

  appoint: mutationProcedure({
    access: 'people',
    scope: 'organisation',
    discloses: 'nothing',
    sensitiveAction: defineExposure<AppointRequest>('appoint-delegate', {
      describe: (request, { delegates }, actor) => delegates.describe(request, actor),
    }),
  })
    .input(
      z.strictObject({
        address,
        /** The delegate's address. */
        deputy: address,
        fromMs: time,
        untilMs: time,
        keepsMail: z.boolean().default(true),
        withPrivate: z.boolean().default(false),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.delegates.appoint)),

  dismiss: mutationProcedure({ access: 'people', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ address, reason }))
    .mutation(forwardTo((services) => services.delegates.dismiss)),
});
