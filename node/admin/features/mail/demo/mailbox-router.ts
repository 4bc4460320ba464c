/** Procedures for the mailbox that exists only in demo mode. */

import { TRPCError } from '@trpc/server';
import { z } from 'zod';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { base64Input } from '#node/admin/server/api/file-input.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import { mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import type { MailboxService } from './mailbox-service.ts';
import { SAMPLE_KINDS } from './sample-messages.ts';

const id = z.string().min(1).max(200);
const address = z.string().trim().min(1).max(320);

function requireMailbox(ctx: AdminContext): MailboxService {
  if (ctx.services.mailbox) return ctx.services.mailbox;
  throw new TRPCError({ code: 'NOT_FOUND', message: refusalText('demo.demoModeOnly').message });
}

const readMailbox = queryProcedure({
  access: 'system',
  scope: 'gateway',
  supportsPastView: false,
  discloses: 'nothing',
});
const changeMailbox = mutationProcedure({ access: 'system', scope: 'gateway', discloses: 'nothing' });

export const mailboxRouter = router({
  list: readMailbox.query(({ ctx }) => requireMailbox(ctx).list()),
  get: readMailbox.input(z.strictObject({ id })).query(({ ctx, input }) => requireMailbox(ctx).get(input.id)),
  /** An attachment, counted from 0, or else the whole message. */
  download: readMailbox
    .input(z.strictObject({ id, attachment: z.number().int().min(0).optional() }))
    .query(async ({ ctx, input }) => {
      const { name, content } = await requireMailbox(ctx).getFile(input.id, input.attachment);
      // Never the sender's type, which a browser might render.
      return {
        fileName: name,
        mediaType: 'application/octet-stream',
        base64: Buffer.from(content).toString('base64'),
      };
    }),
  sendSample: changeMailbox
    .input(z.strictObject({ technology: z.enum(SAMPLE_KINDS) }))
    .mutation(async ({ ctx, input }) => {
      await requireMailbox(ctx).sendSample(input);
    }),
  /** Like `sendSample`, but returns what became of the message. */
  runSample: changeMailbox
    .input(z.strictObject({ technology: z.enum(SAMPLE_KINDS) }))
    .mutation(({ ctx, input }) => requireMailbox(ctx).sendSample(input)),
  send: changeMailbox
    .input(
      z.strictObject({
        from: address,
        to: z.array(address).min(1).max(20),
        subject: z.string().max(500).default(''),
        text: z.string().max(100_000).default(''),
        attachment: z.strictObject({ name: z.string().min(1).max(255), base64: base64Input() }).optional(),
      }),
    )
    .mutation(({ ctx, input }) => requireMailbox(ctx).send(input)),
  /** Has the demo recipient send an encrypted reply. */
  answerEncrypted: changeMailbox
    .input(z.strictObject({ id }))
    .mutation(({ ctx, input }) => requireMailbox(ctx).replyEncrypted(input)),
  clear: changeMailbox.mutation(({ ctx }) => requireMailbox(ctx).clear()),
});
