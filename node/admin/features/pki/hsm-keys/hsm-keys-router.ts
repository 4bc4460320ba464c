/** Procedures for private keys in HSMs. */
import { z } from 'zod';
import { change, forwardTo, read, reason, router } from '#node/admin/server/api/trpc.ts';

const choice = z.strictObject({
  authorities: z.boolean(),
  signing: z.boolean(),
  decryption: z.boolean(),
  dkim: z.boolean(),
  reason,
});

export const hsmKeysRouter = router({
  read: read({
    access: 'authorities',
    alsoIn: ['certificates'],
    scope: 'gateway',
    past: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.residentKeys.read()),
  find: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' }).mutation(({ ctx }) =>
    ctx.services.residentKeys.find(),
  ),
  choose: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(choice)
    .mutation(forwardTo((services) => services.residentKeys.choose)),
});
