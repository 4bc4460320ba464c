/** Procedures for certificate profiles and bulk reissue. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import {
  POST_QUANTUM_KEYS,
  USER_KEY_TYPES,
  VALIDITY_DAYS_MAX,
  VALIDITY_DAYS_MIN,
} from '#domain/pki/certificates/certificate-profile.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import { readCas } from './authorities-router.ts';

const domain = singleLineString(253).min(1);
const perMinute = z.number().int().min(1).max(10_000).nullable().default(null);

const profileSchema = z.strictObject({
  validityDays: z.number().int().min(VALIDITY_DAYS_MIN).max(VALIDITY_DAYS_MAX),
  key: z.enum(USER_KEY_TYPES),
  certificates: z.enum(['one', 'two']),
  organization: z
    .strictObject({
      name: singleLineString(64).min(1),
      identifier: singleLineString(64).min(1),
      country: z.string().regex(/^[A-Z]{2}$/, FIELD_MESSAGES.countryCode),
    })
    .nullable(),
  postQuantum: z.enum(POST_QUANTUM_KEYS).optional(),
});

export const reissueScopeSchema = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('all') }),
  z.strictObject({ kind: z.literal('domain'), domain }),
  z.strictObject({ kind: z.literal('authority'), authorityId: z.string().regex(/^[a-z0-9-]{1,80}$/) }),
]);

const planSchema = z.strictObject({
  scope: reissueScopeSchema,
  keepKeys: z.boolean().default(false),
  revoke: z.enum(['at-once', 'at-end', 'never']).default('at-end'),
  /** The CRL reason code for the replaced certificates. `reason` is the operator's note for the audit log. */
  why: z
    .enum(['unspecified', 'keyCompromise', 'cACompromise', 'affiliationChanged', 'superseded'])
    .default('superseded'),
  perMinute,
  /** Pauses for review after this many users. */
  first: z.number().int().min(1).max(1_000_000).nullable().default(null),
  reason,
});

export const issuanceRouter = router({
  profiles: readCas.query(({ ctx }) => ctx.services.issuance.profiles()),

  setProfile: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, profile: profileSchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.issuance.setProfile)),

  removeProfile: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.issuance.removeProfile)),

  reissue: readCas.query(({ ctx }) => ctx.services.issuance.reissue()),

  countReissue: queryProcedure({
    access: 'authorities',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(z.strictObject({ scope: reissueScopeSchema }))
    .query(({ ctx, input }) => ctx.services.issuance.countReissue(input)),

  beginReissue: mutationProcedure({
    access: 'authorities',
    scope: 'gateway',
    discloses: 'nothing',
    approval: 'reissue-certificates',
  })
    .input(planSchema)
    .mutation(({ ctx, input: { reason: auditReason, why: revocationReason, ...rest } }) =>
      ctx.services.issuance.beginReissue(
        { ...rest, reason: revocationReason },
        actorFromContext(ctx, auditReason),
      ),
    ),

  pauseReissue: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx, input }) => ctx.services.issuance.pauseReissue(actorFromContext(ctx, input.reason))),

  resumeReissue: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ perMinute, reason: optionalReason }))
    .mutation(forwardTo((services) => services.issuance.resumeReissue)),

  cancelReissue: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx, input }) => ctx.services.issuance.cancelReissue(actorFromContext(ctx, input.reason))),
});
