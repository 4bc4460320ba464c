/** Procedures about the keys of whole mail domains. */
import { z } from 'zod';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { DomainKeysPort } from './domain-keys-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly domainKeys: DomainKeysPort;
  }
}

const domain = line(253).min(3);

export const domainKeysProcedures = router({
  list: read.query(({ ctx }) => ctx.ports.domainKeys.list()),

  renew: change
    .input(z.strictObject({ domain, technology: z.enum(['smime', 'openpgp']), reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.domainKeys.renew(request, actorOf(ctx, why)),
    ),

  retire: change
    .input(z.strictObject({ domain, reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.domainKeys.retire(request, actorOf(ctx, why)),
    ),
});
