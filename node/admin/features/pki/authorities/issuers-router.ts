/** Procedures for external CAs that issue our users' certificates automatically. */

import { z } from 'zod';
import { ISSUER_PROTOCOLS } from '#domain/pki/certificates/external-issuers.ts';
import { textFileInput } from '#node/admin/server/api/file-input.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { readCas } from './authorities-router.ts';
import { reissueScopeSchema } from './issuance-router.ts';

const PEM_BYTES_MAX = 100 * 1024;

const domain = singleLineString(253).min(1);

const group = singleLineString(200).min(1).optional();

const connectionFields = {
  domain,
  group,
  protocol: z.enum(ISSUER_PROTOCOLS),
  url: singleLineString(500).min(1),
};

const policyFields = {
  ordersPerMonth: z.number().int().min(1).max(1_000_000).nullish(),
  whilePending: z.enum(['internal-ca', 'wait']).optional(),
  orderFor: z.enum(['senders', 'known-senders', 'known-users']).optional(),
  autoRevoke: z.boolean().optional(),
};

const settingsFields = {
  ...connectionFields,
  user: singleLineString(200).min(1).nullable().default(null),
  password: z.string().min(1).max(500).optional(),
  contact: singleLineString(320).min(3).nullable().default(null),
  identity: textFileInput(PEM_BYTES_MAX).nullish(),
  trust: textFileInput(PEM_BYTES_MAX).nullable().default(null),
  product: singleLineString(100).min(1).optional(),
  organisationId: singleLineString(100).min(1).optional(),
  fingerprint: singleLineString(200).min(1).optional(),
  challengeUrl: singleLineString(500).min(1).optional(),
  caName: singleLineString(100).min(1).optional(),
};

export const issuersRouter = router({
  list: readCas.query(({ ctx }) => ctx.services.issuers.list()),

  set: mutationProcedure({
    access: 'authorities',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-trust',
  })
    .input(z.strictObject({ ...settingsFields, ...policyFields, reason }))
    .mutation(forwardTo((services) => services.issuers.set)),

  /** Changes nothing, but is a mutation because it signs in to the CA. */
  test: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(z.strictObject(settingsFields))
    .mutation(({ ctx, input }) => ctx.services.issuers.test(input)),

  forecast: queryProcedure({
    access: 'authorities',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        reissue: reissueScopeSchema.optional(),
        connection: z.strictObject({ ...connectionFields, ...policyFields }).optional(),
      }),
    )
    .query(({ ctx, input }) => ctx.services.issuers.forecast(input)),

  revocations: readCas.query(({ ctx }) => ctx.services.issuers.revocations()),

  confirmRevocations: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ ids: z.array(singleLineString(80)).min(1).max(1000), reason }))
    .mutation(forwardTo((services) => services.issuers.confirmRevocations)),

  remove: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, group, reason }))
    .mutation(forwardTo((services) => services.issuers.remove)),

  request: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ address: singleLineString(320).min(3), reason: optionalReason }))
    .mutation(forwardTo((services) => services.issuers.request)),
});
