/** Procedures for external CAs that issue our users' certificates automatically. */

import { z } from 'zod';
import { ISSUER_PROTOCOLS } from '#domain/pki/certificates/external-issuers.ts';
import { textFileInput } from '#node/admin/server/api/file-input.ts';
import {
  change,
  forwardTo,
  line,
  optionalReason,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';
import { readAuthorities } from './authorities-router.ts';
import { reissueScopeSchema } from './issuance-router.ts';

const PEM_BYTES_MAX = 100 * 1024;

const domain = line(253).min(1);

const group = line(200).min(1).optional();

const connectionFields = { domain, group, protocol: z.enum(ISSUER_PROTOCOLS), url: line(500).min(1) };

const policyFields = {
  ordersPerMonth: z.number().int().min(1).max(1_000_000).nullish(),
  whilePending: z.enum(['internal-ca', 'wait']).optional(),
  orderFor: z.enum(['senders', 'known-senders', 'known-users']).optional(),
  autoRevoke: z.boolean().optional(),
};

const settingsFields = {
  ...connectionFields,
  user: line(200).min(1).nullable().default(null),
  password: z.string().min(1).max(500).optional(),
  contact: line(320).min(3).nullable().default(null),
  identity: textFileInput(PEM_BYTES_MAX).nullish(),
  trust: textFileInput(PEM_BYTES_MAX).nullable().default(null),
  product: line(100).min(1).optional(),
  organisationId: line(100).min(1).optional(),
  fingerprint: line(200).min(1).optional(),
  challengeUrl: line(500).min(1).optional(),
  caName: line(100).min(1).optional(),
};

export const issuersRouter = router({
  list: readAuthorities.query(({ ctx }) => ctx.services.issuers.list()),

  set: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing', exposes: 'change-trust' })
    .input(z.strictObject({ ...settingsFields, ...policyFields, reason }))
    .mutation(forwardTo((services) => services.issuers.set)),

  /** Changes nothing, but is a mutation because it signs in to the CA. */
  test: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing', costly: true })
    .input(z.strictObject(settingsFields))
    .mutation(({ ctx, input }) => ctx.services.issuers.test(input)),

  forecast: read({ access: 'authorities', scope: 'gateway', past: false, discloses: 'nothing' })
    .input(
      z.strictObject({
        reissue: reissueScopeSchema.optional(),
        connection: z.strictObject({ ...connectionFields, ...policyFields }).optional(),
      }),
    )
    .query(({ ctx, input }) => ctx.services.issuers.forecast(input)),

  revocations: readAuthorities.query(({ ctx }) => ctx.services.issuers.revocations()),

  confirmRevocations: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ ids: z.array(line(80)).min(1).max(1000), reason }))
    .mutation(forwardTo((services) => services.issuers.confirmRevocations)),

  remove: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, group, reason }))
    .mutation(forwardTo((services) => services.issuers.remove)),

  request: change({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ address: line(320).min(3), reason: optionalReason }))
    .mutation(forwardTo((services) => services.issuers.request)),
});
