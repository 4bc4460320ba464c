/** Procedures for delegates, who read the mail of absent users. */

import { z } from 'zod';
import { exposure } from '#node/admin/server/api/exposure.ts';
import { change, forwardTo, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { AppointRequest } from './delegates-service.ts';

const address = line(320).min(3);
const time = z.number().int().min(0).max(8_640_000_000_000_000);

export const delegatesRouter = router({
  list: read({ access: 'people', scope: 'organisation', past: true, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.services.delegates.list(),
  ),

  appoint: change({
    access: 'people',
    scope: 'organisation',
    discloses: 'nothing',
    exposes: exposure<AppointRequest>('appoint-delegate', {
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

  dismiss: change({ access: 'people', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ address, reason }))
    .mutation(forwardTo((services) => services.delegates.dismiss)),
});
