/**
 * Procedures for the initial setup. They touch the areas of five roles, so only administrators may call them. The same
 * applies to the tests, which connect to servers.
 */

import { z } from 'zod';
import { partialAnswersSchema } from '#domain/admin/setup/first-run.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { optionalReason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import type { SetupOptions } from './setup-types.ts';

const address = singleLineString(320).regex(/^[\x21-\x7e]+$/, FIELD_MESSAGES.asciiAddress);
/** Whether to end demo mode. */
const leaveTryOut = z.boolean().default(false);
/** Replaces a CA with an example name even if somebody may rely on it. */
const replaceCa = z.boolean().optional();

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
    .input(z.strictObject({ answers: partialAnswersSchema }))
    .mutation(({ ctx, input }) =>
      ctx.services.setup.answer(input.answers, actorFromContext(ctx, 'first run')),
    ),
  decline: mutationProcedure({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({}))
    .mutation(({ ctx }) => ctx.services.setup.decline(actorFromContext(ctx, 'first run'))),
  check: mutationProcedure({ access: 'system', roles: [], scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ answers: partialAnswersSchema, partner: address.optional() }))
    .mutation(({ ctx, input }) => ctx.services.setup.check(input)),
  plan: queryProcedure({
    access: 'system',
    roles: [],
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ leaveTryOut, replaceCa }))
    .query(({ ctx, input }) => ctx.services.setup.plan(input)),
  /** Applies the plan. */
  carryOut: mutationProcedure({
    access: 'system',
    roles: [],
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: defineExposure<SetupOptions>('change-system', {
      async approvalScope({ leaveTryOut, replaceCa }, { setup }) {
        const { findings: _, problems: __, ...plan } = await setup.plan({ leaveTryOut, replaceCa });
        return plan;
      },
      requiresResubmit: true,
    }),
  })
    .input(z.strictObject({ leaveTryOut, replaceCa, reason: optionalReason }))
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
