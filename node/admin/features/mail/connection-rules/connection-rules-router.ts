/** Procedures for connection rules and receive limits. */

import { z } from 'zod';
import { receiveLimitsSchema } from '#domain/mail/connection-rules/receive-limits.ts';
import { optionalReason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import { rulesExposure } from './rules-exposure.ts';

const SOURCE_CHARS_MAX = 2_000_000;
const source = z.string().max(SOURCE_CHARS_MAX);
const { shape } = receiveLimitsSchema;
const ip = z.union([z.ipv4(), z.ipv6()], 'an IP address');

export const connectionRulesRouter = router({
  state: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.connectionRules.state()),

  setRules: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    storesResponse: true,
    sensitiveAction: rulesExposure,
  })
    .input(
      z.strictObject({
        source,
        version: z.number().int().nonnegative().optional(),
        dryRun: z.boolean().optional(),
        /** Save even if the rules would have rejected recently accepted messages. */
        anyway: z.boolean().optional(),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.connectionRules.setRules)),

  setLimits: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({
        limits: z.strictObject({
          sizeBytesMax: shape.sizeBytesMax.nullable(),
          recipientsMax: shape.recipientsMax.nullable(),
          connectionsMax: shape.connectionsMax.nullable(),
          connectionsPerPeerMax: shape.connectionsPerPeerMax.nullable(),
          idleTimeoutMs: shape.idleTimeoutMs.nullable(),
          receivedLinesMax: shape.receivedLinesMax.nullable(),
          dns: shape.dns.nullable(),
          sessionLog: shape.sessionLog.nullable(),
        }),
        reason: optionalReason,
      }),
    )
    .mutation(({ ctx, input }) =>
      ctx.services.connectionRules.setLimits(input.limits, actorFromContext(ctx, input.reason)),
    ),

  explain: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        peer: ip,
        listener: singleLineString(200).optional(),
        localAddress: ip.optional(),
        localPort: z.number().int().min(1).max(65_535).optional(),
        sender: singleLineString(320).optional(),
        recipient: singleLineString(320).optional(),
        isSecure: z.boolean().optional(),
        source: source.optional(),
      }),
    )
    .mutation(({ ctx, input }) => ctx.services.connectionRules.explain(input)),

  /** This gateway's recent rejections. */
  refused: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.connectionRules.listRejections()),
});
