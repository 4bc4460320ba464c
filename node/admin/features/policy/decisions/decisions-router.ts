/** Procedures for past decisions: replaying one, counting them by rule, and testing the draft rules against recent ones. */

import { z } from 'zod';
import { organisationName } from '#node/admin/server/api/text-input.ts';
import { actorFromContext, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { RETENTION_DAYS_MAX } from '#node/platform/config/retention.ts';
import { comparisonExposure } from './comparison-exposure.ts';

const ID_CHARS_MAX = 100;
const MESSAGES_MAX = 100_000;
const DEFAULT_DAYS = 90;

export const decisionsRouter = router({
  /** A mutation, because the access is recorded. */
  replay: queryProcedure({
    access: 'rules',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
    sensitiveAction: 'view-subject',
  })
    .input(z.strictObject({ spoolId: z.string().min(1).max(ID_CHARS_MAX) }))
    .mutation(({ ctx, input }) => ctx.services.decisions.replay(input, actorFromContext(ctx, ''))),

  /** How many messages each published rule decided in the last seven days, on all gateways. */
  hits: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ organisation: organisationName.optional() }))
    .query(({ ctx, input }) => ctx.services.decisions.hits(input)),

  compare: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
    sensitiveAction: comparisonExposure,
    expensive: true,
  })
    .input(
      z.strictObject({
        organisation: organisationName.optional(),
        mailsMax: z.number().int().min(1).max(MESSAGES_MAX).default(1000),
        days: z.number().int().min(1).max(RETENTION_DAYS_MAX).default(DEFAULT_DAYS),
      }),
    )
    .mutation(({ ctx, input }) => ctx.services.decisions.compare(input)),
});
