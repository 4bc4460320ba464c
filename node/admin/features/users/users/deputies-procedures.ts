/** Procedures about who reads the mail of absent people. */
import { z } from 'zod';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { DeputiesPort } from './deputies-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly deputies: DeputiesPort;
  }
}

const address = line(320).min(3);
const time = z.number().int().min(0).max(8_640_000_000_000_000);

export const deputiesProcedures = router({
  list: read.query(({ ctx }) => ctx.ports.deputies.list()),

  appoint: change
    .input(
      z.strictObject({
        address,
        deputy: address,
        fromMs: time,
        untilMs: time,
        keepsMail: z.boolean().default(true),
        withPrivate: z.boolean().default(false),
        reason,
      }),
    )
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.deputies.appoint(request, actorOf(ctx, why)),
    ),

  dismiss: change
    .input(z.strictObject({ address, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.deputies.dismiss({ address: input.address }, actorOf(ctx, input.reason)),
    ),
});
