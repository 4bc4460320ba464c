/** Procedures about the place of the cluster key. */
import { z } from 'zod';
import { actorOf, change, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { KeyHomePort } from './key-home-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly keyHome: KeyHomePort;
  }
}

export const keyHomeProcedures = router({
  status: read.query(({ ctx }) => ctx.ports.keyHome.status()),
  move: change
    .input(z.strictObject({ to: z.enum(['software', 'token']), reason }))
    .mutation(({ ctx, input }) => ctx.ports.keyHome.move({ to: input.to }, actorOf(ctx, input.reason))),
});
