/**
 * Procedures for the initial setup. They touch the areas of five roles, so only administrators may call them. The same
 * applies to the tests, which connect to servers.
 */

import { z } from 'zod';
import { answersSchema } from '#domain/admin/setup/first-run.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { exposure } from '#node/admin/server/api/exposure.ts';
import {
  actorFromContext,
  change,
  forwardTo,
  line,
  optionalReason,
  read,
  router,
} from '#node/admin/server/api/trpc.ts';

const address = line(320).regex(/^[\x21-\x7e]+$/, FIELD_MESSAGES.asciiAddress);
/** Whether to end demo mode. */
const leaveTryOut = z.boolean().default(false);

export const setupRouter = router({
  state: read({ access: 'system', roles: [], scope: 'gateway', past: false, discloses: 'nothing' }).query(
    ({ ctx }) => ctx.services.setup.state(),
  ),
  /** Saves the answers of one step of the wizard. */
  answer: change({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ answers: answersSchema }))
    .mutation(({ ctx, input }) =>
      ctx.services.setup.answer(input.answers, actorFromContext(ctx, 'first run')),
    ),
  decline: change({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({}))
    .mutation(({ ctx }) => ctx.services.setup.decline(actorFromContext(ctx, 'first run'))),
  check: change({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ answers: answersSchema, partner: address.optional() }))
    .mutation(({ ctx, input }) => ctx.services.setup.check(input)),
  plan: read({ access: 'system', roles: [], scope: 'gateway', past: false, discloses: 'nothing' })
    .input(z.strictObject({ leaveTryOut }))
    .query(({ ctx, input }) => ctx.services.setup.plan(input)),
  /** Applies the plan. */
  carryOut: change({
    access: 'system',
    roles: [],
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    exposes: exposure<{ leaveTryOut: boolean }>('change-system', {
      async approvalScope({ leaveTryOut }, { setup }) {
        const { findings: _, problems: __, ...plan } = await setup.plan({ leaveTryOut });
        return plan;
      },
      mustRepeat: true,
    }),
  })
    .input(z.strictObject({ leaveTryOut, reason: optionalReason }))
    .mutation(forwardTo((services) => services.setup.apply)),
  sendTestMail: change({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing', costly: true })
    .input(z.strictObject({ sender: address, recipient: address }))
    .mutation(({ ctx, input }) => ctx.services.setup.sendTestMail(input)),
});
