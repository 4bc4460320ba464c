/** Procedures about a new version for all gateways. */
import { z } from 'zod';
import { actorOf, change, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { UpgradePort } from './upgrade-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly upgrade: UpgradePort;
  }
}

/** deb-version(7), without an epoch. */
const version = z.string().regex(/^\d[A-Za-z0-9.+~-]{0,63}$/, 'a version such as 1.2.0');
const withoutDrain = z.boolean().default(false);
/** The default: a gateway has 150 seconds to stop, and then has to be unpacked and to start. */
const minutes = z.number().int().min(1).max(240).default(5);

export const upgradeProcedures = router({
  status: read.query(({ ctx }) => ctx.ports.upgrade.status()),
  plan: read
    .input(z.strictObject({ version: version.optional(), withoutDrain }))
    .query(({ ctx, input }) => ctx.ports.upgrade.plan(input)),
  begin: change
    .input(z.strictObject({ version, withoutDrain, minutes, reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.upgrade.begin(request, actorOf(ctx, why)),
    ),
  goOn: change
    .input(z.strictObject({ withoutDrain, reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.upgrade.goOn(request, actorOf(ctx, why)),
    ),
  cancel: change
    .input(z.strictObject({ reason }))
    .mutation(({ ctx, input }) => ctx.ports.upgrade.cancel(actorOf(ctx, input.reason))),
});
