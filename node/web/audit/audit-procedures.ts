/** Procedures about the event log as an auditor reads it. */

import { z } from 'zod';
import { AS_IT_WAS, AT_ANY_TIME } from '#node/web/api/past-answers.ts';
import { read, router } from '#node/web/api/trpc.ts';
import type { AuditPort } from './audit-port.ts';
import type { PastPort } from './past-port.ts';

declare module '#node/web/api/context.ts' {
  interface AdminPorts {
    readonly audit: AuditPort;
    readonly past: PastPort;
  }
}

const instant = z.number().int().nonnegative().nullable().default(null);
const moment = z.string().trim().min(1).max(60);

export const auditProcedures = router({
  /** Prepares a past moment, and says which procedures answer for it. Whoever may call this may look at the past. */
  moment: read.input(z.strictObject({ at: moment })).query(async ({ ctx, input }) => {
    const found = await ctx.ports.past.moment(input.at);
    return found.state === 'ready' ? { ...found, answers: [...AS_IT_WAS, ...AT_ANY_TIME] } : found;
  }),

  events: read
    .input(
      z.strictObject({
        before: z
          .string()
          .regex(/^\d{1,20}$/)
          .nullable()
          .default(null),
        limit: z.number().int().min(1).max(200).default(50),
        search: z.string().trim().max(200).default(''),
        actor: z.string().trim().max(200).default(''),
        fromMs: instant,
        toMs: instant,
      }),
    )
    .query(({ ctx, input }) => ctx.ports.audit.events(input)),
});
