/** Procedures of the first run. It touches what five roles share, so it is the administrator's; so are tests, which dial servers. */
import { z } from 'zod';
import { answersSchema } from '#domain/admin/setup/first-run.ts';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { SetupPort } from './setup-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly setup: SetupPort;
  }
}

const address = line(320).regex(/^[\x21-\x7e]+$/, 'an address, without spaces and accents');
const leaveTryOut = z.boolean().default(false);

export const setupProcedures = router({
  state: read.query(({ ctx }) => ctx.ports.setup.state()),
  answer: change
    .input(z.strictObject({ answers: answersSchema }))
    .mutation(({ ctx, input }) => ctx.ports.setup.answer(input.answers, actorOf(ctx, 'first run'))),
  decline: change
    .input(z.strictObject({}))
    .mutation(({ ctx }) => ctx.ports.setup.decline(actorOf(ctx, 'first run'))),
  check: change
    .input(z.strictObject({ answers: answersSchema, partner: address.optional() }))
    .mutation(({ ctx, input }) => ctx.ports.setup.check(input)),
  plan: read.input(z.strictObject({ leaveTryOut })).query(({ ctx, input }) => ctx.ports.setup.plan(input)),
  carryOut: change
    .input(z.strictObject({ leaveTryOut, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.setup.apply({ leaveTryOut: input.leaveTryOut }, actorOf(ctx, input.reason)),
    ),
  sendTestMail: change
    .input(z.strictObject({ sender: address, recipient: address }))
    .mutation(({ ctx, input }) => ctx.ports.setup.sendTestMail(input)),
});
