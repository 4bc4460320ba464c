/** Procedures about mail servers in clouds. */
import { z } from 'zod';
import { WORD_USES } from '#domain/mail/cloud/cloud-server.ts';
import { cloudSettingsSchema } from '#domain/mail/cloud/cloud-settings.ts';
import { actorOf, change, line, optionalReason, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { CloudPort } from './cloud-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly cloud: CloudPort;
  }
}

const PEM_CHARS_MAX = 100_000; // A chain of a few certificates and a key.

const name = line(40);
const word = z.strictObject({ name, use: z.enum(WORD_USES), reason });

export const cloudProcedures = router({
  list: read.query(({ ctx }) => ctx.ports.cloud.list()),

  add: change
    .input(z.strictObject({ name, settings: cloudSettingsSchema, reason: optionalReason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) => ctx.ports.cloud.add(given, actorOf(ctx, why))),

  change: change
    .input(z.strictObject({ name, settings: cloudSettingsSchema, reason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.cloud.change(given, actorOf(ctx, why)),
    ),

  remove: change
    .input(z.strictObject({ name, reason }))
    .mutation(({ ctx, input }) => ctx.ports.cloud.remove({ name: input.name }, actorOf(ctx, input.reason))),

  changeWord: change
    .input(word)
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.cloud.changeWord(given, actorOf(ctx, why)),
    ),
  dropOldWord: change
    .input(word)
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.cloud.dropOldWord(given, actorOf(ctx, why)),
    ),

  setCertificate: change
    .input(z.strictObject({ name, pem: z.string().max(PEM_CHARS_MAX), reason: optionalReason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.cloud.setCertificate(given, actorOf(ctx, why)),
    ),

  switchReturn: change
    .input(z.strictObject({ name, on: z.boolean(), reason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.cloud.switchReturn(given, actorOf(ctx, why)),
    ),

  // It changes nothing, but what it answers is secret and belongs into no cache.
  words: change.input(z.strictObject({ name })).mutation(({ ctx, input }) => ctx.ports.cloud.words(input)),

  sendBounce: change
    .input(z.strictObject({ name, test: z.enum(['bounce-in', 'bounce-out']), address: line(320) }))
    .mutation(({ ctx, input }) => ctx.ports.cloud.sendBounce(input, actorOf(ctx, ''))),
  checkArrival: change
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.ports.cloud.checkArrival(input, actorOf(ctx, ''))),
});
