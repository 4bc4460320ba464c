/** Procedures for reading the audit log. */

import { z } from 'zod';
import { EVENT_CATEGORIES } from '#node/admin/audit/event-category.ts';
import { organisationName } from '#node/admin/server/api/text-input.ts';
import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { ENTITY_KINDS } from './audit-types.ts';

const optionalTimeMs = z.number().int().nonnegative().nullable().default(null);
const kind = z.string().trim().max(80);
const pointInTime = z.string().trim().min(1).max(60);

export const auditRouter = router({
  /**
   * Loads a past view, and lists in `answers` the procedures that support it. Access to this procedure grants
   * access to past views.
   */
  moment: queryProcedure({
    access: 'log',
    scope: 'organisation',
    supportsPastView: 'ignored',
    discloses: 'nothing',
  })
    .input(z.strictObject({ at: pointInTime }))
    .query(async ({ ctx, input }) => {
      const view = await ctx.services.past.loadMoment(input.at);
      const supportedProcedures = ctx.access.procedures
        .filter(({ supportsPastView }) => supportsPastView)
        .map(({ name }) => name);
      return view.state === 'ready' ? { ...view, answers: supportedProcedures } : view;
    }),

  difference: queryProcedure({
    access: 'log',
    scope: 'gateway',
    supportsPastView: 'ignored',
    discloses: 'nothing',
    expensive: true,
  })
    .input(z.strictObject({ from: pointInTime, to: pointInTime.default('now') }))
    .query(({ ctx, input }) => ctx.services.past.difference(input.from, input.to)),

  history: queryProcedure({
    access: 'log',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        of: z.enum(ENTITY_KINDS),
        id: z.string().trim().min(1).max(320),
        organisation: organisationName.optional(),
      }),
    )
    .query(({ ctx, input }) => ctx.services.audit.history(input)),

  events: queryProcedure({
    access: 'log',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        before: z
          .string()
          .regex(/^\d{1,20}$/)
          .nullable()
          .default(null),
        limit: z.number().int().min(1).max(200).default(50),
        search: z.string().trim().max(200).default(''),
        orKinds: z.array(kind).max(200).default([]),
        kind: kind.default(''),
        /** `changes` are those made by operators or API tokens. Omit it for all events. */
        category: z.enum(EVENT_CATEGORIES).optional(),
        actor: z.string().trim().max(200).default(''),
        fromMs: optionalTimeMs,
        toMs: optionalTimeMs,
      }),
    )
    .query(({ ctx, input }) => ctx.services.audit.events(input)),
});
