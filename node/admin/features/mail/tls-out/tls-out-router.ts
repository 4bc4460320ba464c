/** Procedures for outbound TLS. */
import { z } from 'zod';
import { singleLineString } from '#node/admin/server/api/text-input.ts';
import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const REPORTED_DAYS_MAX = 366;
const DAYS_MAX = 30; // The retention period of the results.

export const tlsOutRouter = router({
  check: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
    expensive: true,
  })
    .input(z.strictObject({ domain: singleLineString(320).min(3) }))
    .query(({ ctx, input }) => ctx.services.tlsOut.check(input)),

  statistics: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ days: z.number().int().min(1).max(DAYS_MAX) }))
    .query(({ ctx, input }) => ctx.services.tlsOut.statistics(input)),

  reported: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ days: z.number().int().min(1).max(REPORTED_DAYS_MAX) }))
    .query(({ ctx, input }) => ctx.services.tlsOut.listReportedResults(input)),
});
