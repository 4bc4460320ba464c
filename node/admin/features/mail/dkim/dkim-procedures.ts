/** Procedures about DKIM keys of mail domains, and about the checks of mail from outside. */
import { z } from 'zod';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { DkimPort } from './dkim-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly dkim: DkimPort;
  }
}

const domain = line(253).min(3);
const name = line(63).min(1);

export const dkimProcedures = router({
  state: read.query(({ ctx }) => ctx.ports.dkim.state()),

  make: change
    .input(z.strictObject({ domain, reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.dkim.make(request, actorOf(ctx, why)),
    ),

  look: read.input(z.strictObject({ domain, name })).mutation(({ ctx, input }) => ctx.ports.dkim.look(input)),

  use: change
    .input(z.strictObject({ domain, name, unchecked: z.boolean().optional(), reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.dkim.use(request, actorOf(ctx, why)),
    ),

  stop: change
    .input(z.strictObject({ domain, reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.dkim.stop(request, actorOf(ctx, why)),
    ),

  revoke: change
    .input(z.strictObject({ domain, name, reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.dkim.revoke(request, actorOf(ctx, why)),
    ),

  chooseChecks: change
    .input(
      z.strictObject({
        listeners: z.union([z.literal('all'), z.array(line(100).min(1)).max(100)]),
        seals: z.boolean(),
        sealer: domain.nullable(),
        reason,
      }),
    )
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.dkim.chooseChecks(request, actorOf(ctx, why)),
    ),
});
