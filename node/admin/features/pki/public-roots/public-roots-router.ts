/** Procedures for the public root stores. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { ROOT_PURPOSES } from '#domain/pki/certificates/public-roots.ts';
import { readCas } from '#node/admin/features/pki/authorities/authorities-router.ts';
import { defineExposure, weakeningHooks } from '#node/admin/server/api/exposure.ts';
import { base64Input } from '#node/admin/server/api/file-input.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, router } from '#node/admin/server/api/trpc.ts';
import { LIST_BYTES_MAX } from './root-lists.ts';

const changeRoots = mutationProcedure({
  access: 'authorities',
  scope: 'gateway',
  discloses: 'nothing',
  sensitiveAction: defineExposure<{ dryRun?: boolean; trust?: string }>('change-trust', {
    when: ({ dryRun, trust }) => !dryRun && trust !== 'distrusted',
  }),
  weakensSecurity: weakeningHooks<{ trust?: string }>({ when: ({ trust }) => trust === 'distrusted' }),
});

const url = singleLineString(500).regex(
  /^https:\/\/[^\s/?#@]+(?:[/?#]\S*)?$/,
  FIELD_MESSAGES.httpsUrlWithoutPassword,
);

/** Defaults to `smime`. */
const purpose = z.enum(ROOT_PURPOSES).optional();
const readStore = readCas.input(z.strictObject({ purpose }).default({}));

export const publicRootsRouter = router({
  status: readStore.query(({ ctx, input }) => ctx.services.publicRoots.status(input.purpose)),

  list: readStore.query(({ ctx, input }) => ctx.services.publicRoots.list(input.purpose)),

  history: readStore.query(({ ctx, input }) => ctx.services.publicRoots.history(input.purpose)),

  configure: changeRoots
    .input(
      z.strictObject({
        enabled: z.boolean().optional(),
        additions: z.enum(['automatic', 'approved']).optional(),
        url: url.nullable().optional(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.publicRoots.configure)),

  update: changeRoots
    .input(
      z
        .strictObject({
          purpose,
          file: z
            .strictObject({
              name: singleLineString(255).min(1),
              base64: base64Input(LIST_BYTES_MAX),
              modifiedAtMs: z.number().nonnegative().optional(),
            })
            .optional(),
          dryRun: z.boolean().default(false),
          force: z.boolean().default(false),
          /** The digest from a dry run, to apply exactly the list that was previewed. */
          expected: singleLineString(64).optional(),
          reason: optionalReason,
        })
        .refine((input) => input.dryRun || input.reason !== '', {
          path: ['reason'],
          message: FIELD_MESSAGES.required,
        }),
    )
    .mutation(forwardTo((services) => services.publicRoots.update)),

  decide: changeRoots
    .input(
      z.strictObject({
        id: singleLineString(100).min(4),
        trust: z.enum(['trusted', 'distrusted']),
        /** Leaves the same CA in the other list unchanged. */
        only: z.boolean().optional(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.publicRoots.decide)),
});
