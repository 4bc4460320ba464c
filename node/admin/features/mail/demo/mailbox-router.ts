/** Procedures for the mailbox that exists only in demo mode. */
import { TRPCError } from '@trpc/server';
import { z } from 'zod';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { change, read, router } from '#node/admin/server/api/trpc.ts';
import type { MailboxService } from './mailbox-service.ts';

const id = z.string().min(1).max(200);

function mailboxOf(ctx: AdminContext): MailboxService {
  if (ctx.services.mailbox) return ctx.services.mailbox;
  throw new TRPCError({ code: 'NOT_FOUND', message: 'the mailbox exists only in demo mode' });
}

export const mailboxRouter = router({
  list: read({ access: 'system', scope: 'gateway', past: false, discloses: 'nothing' }).query(({ ctx }) =>
    mailboxOf(ctx).list(),
  ),
  get: read({ access: 'system', scope: 'gateway', past: false, discloses: 'nothing' })
    .input(z.strictObject({ id }))
    .query(async ({ ctx, input }) => {
      const found = await mailboxOf(ctx).get(input.id);
      if (!found) throw new TRPCError({ code: 'NOT_FOUND', message: 'no such message' });
      return found;
    }),
  sendSample: change({ access: 'system', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ technology: z.enum(['smime', 'openpgp']) }))
    .mutation(({ ctx, input }) => mailboxOf(ctx).sendSample(input)),
  answerEncrypted: change({ access: 'system', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ id }))
    .mutation(({ ctx, input }) => mailboxOf(ctx).answerEncrypted(input)),
  clear: change({ access: 'system', scope: 'gateway', discloses: 'nothing' }).mutation(({ ctx }) =>
    mailboxOf(ctx).clear(),
  ),
});
