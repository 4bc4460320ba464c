/** Procedures for `sealgate decrypt`. */

import { z } from 'zod';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { actorFromContext, forwardTo, mutationProcedure, router } from '#node/admin/server/api/trpc.ts';
import { BATCH_MESSAGES_MAX, DIGEST_BYTES, MESSAGES_MAX } from './archive-limits.ts';

const CUSTODIANS_MAX = 100; // The approver has to read the list.

const ediscovery = {
  access: 'ediscovery',
  scope: 'organisation',
  discloses: { recordedAs: 'DataExported' },
  allowApiTokens: false,
} as const;

const jobId = z.uuid();

export const ediscoveryRouter = router({
  begin: mutationProcedure({
    ...ediscovery,
    dangerous: true,
    approval: 'decrypt-archive',
    sensitiveAction: 'decrypt-archive',
  })
    .input(
      z.strictObject({
        custodians: z.array(singleLineString(320)).min(1).max(CUSTODIANS_MAX),
        domainKeys: z.boolean().default(false),
        source: singleLineString(500),
        digests: z.string().max(Math.ceil((MESSAGES_MAX * DIGEST_BYTES) / 3) * 4),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.ediscovery.begin)),

  /** With `continues`, `messages` holds the beginning of one message, and the next call has more of it. */
  decrypt: mutationProcedure(ediscovery)
    .input(
      z.strictObject({
        jobId,
        messages: z.array(z.string()).min(1).max(BATCH_MESSAGES_MAX),
        continues: z.boolean().default(false),
      }),
    )
    .mutation(({ ctx, input }) => ctx.services.ediscovery.decrypt(input, actorFromContext(ctx, ''))),

  finish: mutationProcedure(ediscovery)
    .input(z.strictObject({ jobId }))
    .mutation(({ ctx, input }) => ctx.services.ediscovery.finish(input, actorFromContext(ctx, ''))),
});
