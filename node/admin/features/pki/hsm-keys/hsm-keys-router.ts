/** Procedures for private keys in HSMs. */
import { z } from 'zod';
import { readAuthorities } from '#node/admin/features/pki/authorities/authorities-router.ts';
import { change, forwardTo, reason, router } from '#node/admin/server/api/trpc.ts';

const choice = z.strictObject({
  authorities: z.boolean(),
  signing: z.boolean(),
  decryption: z.boolean(),
  dkim: z.boolean(),
  reason,
});

export const hsmKeysRouter = router({
  read: readAuthorities.query(({ ctx }) => ctx.services.residentKeys.read()),
  find: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' }).mutation(({ ctx }) =>
    ctx.services.residentKeys.find(),
  ),
  choose: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(choice)
    .mutation(forwardTo((services) => services.residentKeys.choose)),
});
