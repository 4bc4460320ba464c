/** Procedures for the reports on message encryption. They name domains, but no senders or recipients. */
import { z } from 'zod';
import { optionalReason, organisationName, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { FLOW_RANGES } from '#node/history/traces/flow/flow-steps.ts';
import { REPORT_GROUPS, reportMonthSchema } from './local-reports.ts';

const RECIPIENTS_MAX = 20;

const readCounts = (scope: 'gateway' | 'organisation') =>
  queryProcedure({
    access: 'mails',
    roles: ['network-operator', 'policy-operator', 'system-operator'],
    additionalAreas: ['system'],
    scope,
    supportsPastView: false,
    discloses: 'nothing',
  });

const changeEmail = mutationProcedure({ access: 'system', scope: 'gateway', discloses: 'nothing' });

export const reportsRouter = router({
  summary: readCounts('gateway')
    .input(z.strictObject({ range: z.enum(FLOW_RANGES).default('7d') }))
    .query(({ ctx, input }) => ctx.services.reports.summary(input)),

  monthly: readCounts('organisation')
    .input(
      z.strictObject({
        month: reportMonthSchema.optional(),
        by: z.enum(REPORT_GROUPS).default('external'),
        organisation: organisationName.optional(),
      }),
    )
    .query(({ ctx, input }) => ctx.services.reports.monthly(input)),

  recipients: queryProcedure({
    access: 'system',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.reports.recipients()),

  setRecipients: changeEmail
    .input(
      z.strictObject({
        to: z.array(singleLineString(320).min(1)).max(RECIPIENTS_MAX),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.reports.setRecipients)),

  send: changeEmail
    .input(z.strictObject({ month: reportMonthSchema.optional(), reason: optionalReason }))
    .mutation(forwardTo((services) => services.reports.send)),
});
