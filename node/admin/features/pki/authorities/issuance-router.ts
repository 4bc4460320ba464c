/** Procedures for certificate profiles and bulk reissue. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import {
  PERSON_KEYS,
  POST_QUANTUM_KEYS,
  VALIDITY_DAYS_MAX,
  VALIDITY_DAYS_MIN,
} from '#domain/pki/certificates/certificate-profile.ts';
import {
  actorOf,
  change,
  forwardTo,
  line,
  optionalReason,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';
import { readAuthorities } from './authorities-router.ts';

const domain = line(253).min(1);
const perMinute = z.number().int().min(1).max(10_000).nullable().default(null);

const profile = z.strictObject({
  validityDays: z.number().int().min(VALIDITY_DAYS_MIN).max(VALIDITY_DAYS_MAX),
  key: z.enum(PERSON_KEYS),
  certificates: z.enum(['one', 'two']),
  organization: z
    .strictObject({
      name: line(64).min(1),
      identifier: line(64).min(1),
      country: z.string().regex(/^[A-Z]{2}$/, FIELD_MESSAGES.countryCode),
    })
    .nullable(),
  postQuantum: z.enum(POST_QUANTUM_KEYS).optional(),
});

export const scope = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('all') }),
  z.strictObject({ kind: z.literal('domain'), domain }),
  z.strictObject({ kind: z.literal('authority'), authorityId: z.string().regex(/^[a-z0-9-]{1,80}$/) }),
]);

const plan = z.strictObject({
  scope,
  keepKeys: z.boolean().default(false),
  revoke: z.enum(['at-once', 'at-end', 'never']).default('at-end'),
  why: z
    .enum(['unspecified', 'keyCompromise', 'cACompromise', 'affiliationChanged', 'superseded'])
    .default('superseded'),
  perMinute,
  first: z.number().int().min(1).max(1_000_000).nullable().default(null),
  reason,
});

export const issuanceRouter = router({
  profiles: readAuthorities.query(({ ctx }) => ctx.services.issuance.profiles()),

  setProfile: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, profile, reason: optionalReason }))
    .mutation(forwardTo((services) => services.issuance.setProfile)),

  removeProfile: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.issuance.removeProfile)),

  reissue: readAuthorities.query(({ ctx }) => ctx.services.issuance.reissue()),

  countReissue: read({ access: 'authorities', scope: 'gateway', past: true, discloses: 'nothing' })
    .input(z.strictObject({ scope }))
    .query(({ ctx, input }) => ctx.services.issuance.countReissue(input)),

  beginReissue: change({
    access: 'authorities',
    scope: 'gateway',
    discloses: 'nothing',
    approval: 'reissue-certificates',
  })
    .input(plan)
    .mutation(({ ctx, input: { reason: why, why: revocation, ...rest } }) =>
      ctx.services.issuance.beginReissue({ ...rest, reason: revocation }, actorOf(ctx, why)),
    ),

  pauseReissue: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx, input }) => ctx.services.issuance.pauseReissue(actorOf(ctx, input.reason))),

  resumeReissue: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ perMinute, reason: optionalReason }))
    .mutation(forwardTo((services) => services.issuance.resumeReissue)),

  cancelReissue: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx, input }) => ctx.services.issuance.cancelReissue(actorOf(ctx, input.reason))),
});
