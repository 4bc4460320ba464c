/** Procedures about private keys in hardware security modules. */
import { z } from 'zod';
import { actorOf, change, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { ResidentKeysPort } from './resident-keys-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly residentKeys: ResidentKeysPort;
  }
}

const choice = z.strictObject({
  authorities: z.boolean(),
  signing: z.boolean(),
  decryption: z.boolean(),
  dkim: z.boolean(),
  reason,
});

export const residentKeysProcedures = router({
  read: read.query(({ ctx }) => ctx.ports.residentKeys.read()),
  find: change.mutation(({ ctx }) => ctx.ports.residentKeys.find()),
  choose: change
    .input(choice)
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.residentKeys.choose(request, actorOf(ctx, why)),
    ),
});
