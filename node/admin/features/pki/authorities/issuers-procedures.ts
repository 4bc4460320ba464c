/** Procedures about authorities of others that issue our people's certificates by themselves. */
import { z } from 'zod';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { IssuersPort } from './issuers-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly issuers: IssuersPort;
  }
}

const domain = line(253).min(1);

export const issuersProcedures = router({
  list: read.query(({ ctx }) => ctx.ports.issuers.list()),

  set: change
    .input(
      z.strictObject({
        domain,
        protocol: z.enum(['est', 'acme']),
        url: line(500).min(1),
        user: line(200).min(1).nullable().default(null),
        password: z.string().min(1).max(500).optional(),
        contact: line(320).min(3).nullable().default(null),
        identity: z.string().max(100_000).nullish(),
        trust: z.string().max(100_000).nullable().default(null),
        reason,
      }),
    )
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.issuers.set(request, actorOf(ctx, why)),
    ),

  remove: change
    .input(z.strictObject({ domain, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.issuers.remove({ domain: input.domain }, actorOf(ctx, input.reason)),
    ),

  request: change
    .input(z.strictObject({ address: line(320).min(3), reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.issuers.request({ address: input.address }, actorOf(ctx, input.reason)),
    ),
});
