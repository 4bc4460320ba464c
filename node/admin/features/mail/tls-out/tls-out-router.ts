/** Procedures for outbound TLS. */
import { z } from 'zod';
import { line, read, router } from '#node/admin/server/api/trpc.ts';

const REPORTED_DAYS_MAX = 366;
const DAYS_MAX = 30; // The retention period of the results.

export const tlsOutRouter = router({
  check: read({ access: 'mail-flow', scope: 'gateway', past: false, discloses: 'nothing', costly: true })
    .input(z.strictObject({ domain: line(320).min(3) }))
    .query(({ ctx, input }) => ctx.services.tlsOut.check(input)),

  statistics: read({ access: 'mail-flow', scope: 'gateway', past: false, discloses: 'nothing' })
    .input(z.strictObject({ days: z.number().int().min(1).max(DAYS_MAX) }))
    .query(({ ctx, input }) => ctx.services.tlsOut.statistics(input)),

  reported: read({ access: 'mail-flow', scope: 'gateway', past: false, discloses: 'nothing' })
    .input(z.strictObject({ days: z.number().int().min(1).max(REPORTED_DAYS_MAX) }))
    .query(({ ctx, input }) => ctx.services.tlsOut.listReportedResults(input)),
});
