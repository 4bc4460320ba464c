/**
 * Procedures for the initial setup. They touch the areas of five roles, so only administrators may call them. The same
 * applies to the tests, which connect to servers.
 */

import { z } from 'zod';
import { answersSchema } from '#domain/admin/setup/first-run.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  optionalReason,
  queryProcedure,
  router,
  singleLineString,
} from '#node/admin/server/api/trpc.ts';

const address = singleLineString(320).regex(/^[\x21-\x7e]+$/, FIELD_MESSAGES.asciiAddress);
/** Whether to end demo mode. */
const leaveTryOut = z.boolean().default(false);

export const setupRouter = router({
  state: queryProcedure({
    access: 'system',
    roles: [],
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.setup.state()),
  /** Saves the answers of one step of the wizard. */
  answer: mutationProcedure({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ answers: answersSchema }))
    .mutation(({ ctx, input }) =>
      ctx.services.setup.answer(input.answers, actorFromContext(ctx, 'first run')),
    ),
  decline: mutationProcedure({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({}))
    .mutation(({ ctx }) => ctx.services.setup.decline(actorFromContext(ctx, 'first run'))),
  check: mutationProcedure({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ answers: answersSchema, partner: address.optional() }))
    .mutation(({ ctx, input }) => ctx.services.setup.check(input)),
  plan: queryProcedure({
    access: 'system',
    roles: [],
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ leaveTryOut }))
    .query(({ ctx, input }) => ctx.services.setup.plan(input)),
  /** Applies the plan. */
  carryOut: mutationProcedure({
    access: 'system',
    roles: [],
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: defineExposure<{ leaveTryOut: boolean }>('change-system', {
      async approvalScope({ leaveTryOut }, { setup }) {
        const { findings: _, problems: __, ...plan } = await setup.plan({ leaveTryOut });
        return plan;
      },
      requiresResubmit: true,
    }),
  })
    .input(z.strictObject({ leaveTryOut, reason: optionalReason }))
    .mutation(forwardTo((services) => services.setup.apply)),
  sendTestMail: mutationProcedure({
    access: 'system',
    roles: [],
    scope: 'gateway',
    discloses: 'nothing',
    expensive: true,
  })
    .input(z.strictObject({ sender: address, recipient: address }))
    .mutation(({ ctx, input }) => ctx.services.setup.sendTestMail(input)),
});
