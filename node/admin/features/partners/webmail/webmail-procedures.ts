/** Procedures about webmail. */

import { z } from 'zod';
import { webmailPolicySchema } from '#domain/partners/webmail/webmail-policy.ts';
import { pageInput } from '#node/admin/server/api/page-input.ts';
import { actorOf, change, line, optionalReason, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { WebmailPort } from './webmail-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly webmail: WebmailPort;
  }
}

const name = line(40);
const address = line(320).min(3);

export const webmailProcedures = router({
  servers: read.query(({ ctx }) => ctx.ports.webmail.servers()),
  addServer: change
    .input(z.strictObject({ name, token: z.string().max(2000), reason: optionalReason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.webmail.addServer(given, actorOf(ctx, why)),
    ),
  removeServer: change
    .input(z.strictObject({ name, reason }))
    .mutation(({ ctx, input }) => ctx.ports.webmail.removeServer(input, actorOf(ctx, input.reason))),
  policy: read.query(({ ctx }) => ctx.ports.webmail.policy()),
  setPolicy: change
    .input(z.strictObject({ policy: webmailPolicySchema, reason }))
    .mutation(({ ctx, input: { policy, reason: why } }) =>
      ctx.ports.webmail.setPolicy({ policy }, actorOf(ctx, why)),
    ),

  accounts: read
    .input(
      z.strictObject({
        ...pageInput('address', 'state'),
        state: z.enum(['invited', 'told', 'chosen', 'closed']).nullable().default(null),
      }),
    )
    .query(({ ctx, input }) => ctx.ports.webmail.accounts(input)),
  history: read
    .input(z.strictObject({ address }))
    .query(({ ctx, input }) => ctx.ports.webmail.history(input)),
  /** The new password in clear: recorded with its reason, then shown. */
  resetPassword: change
    .input(z.strictObject({ address, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.webmail.resetPassword({ address: input.address }, actorOf(ctx, input.reason)),
    ),
  reopen: change
    .input(z.strictObject({ address, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.webmail.reopen({ address: input.address }, actorOf(ctx, input.reason)),
    ),
  close: change
    .input(z.strictObject({ address, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.webmail.close({ address: input.address }, actorOf(ctx, input.reason)),
    ),
  removeSecondStep: change
    .input(z.strictObject({ address, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.webmail.removeSecondStep({ address: input.address }, actorOf(ctx, input.reason)),
    ),
  recall: change
    .input(z.strictObject({ spoolId: line(100).min(1), recipient: address, reason }))
    .mutation(({ ctx, input: { reason: why, ...letter } }) =>
      ctx.ports.webmail.recall(letter, actorOf(ctx, why)),
    ),
  statistics: read.query(({ ctx }) => ctx.ports.webmail.statistics()),
});
