/** Procedures about the keys of whole mail domains. */
import { z } from 'zod';
import { change, forwardTo, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { DomainKeysPort } from './domain-keys-types.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly domainKeys: DomainKeysPort;
  }
}

const domain = line(253).min(3);

export const domainKeysProcedures = router({
  list: read({ access: 'certificates', scope: 'gateway', past: true, discloses: 'nothing' }).query(
    ({ ctx }) => ctx.ports.domainKeys.list(),
  ),

  renew: change({ access: 'certificates', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, technology: z.enum(['smime', 'openpgp']), reason }))
    .mutation(forwardTo((ports) => ports.domainKeys.renew)),

  retire: change({ access: 'certificates', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason }))
    .mutation(forwardTo((ports) => ports.domainKeys.retire)),
});
