/** Procedures for erasing an internal or external user's data. */
import { z } from 'zod';
import { dataExport } from '#node/admin/server/api/procedure-meta.ts';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const address = singleLineString(320).min(3);
const position = z.string().regex(/^[1-9]\d{0,18}$/);

export const erasureRouter = router({
  preview: queryProcedure({
    access: 'erasure',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
    expensive: true,
  })
    .input(z.strictObject({ address }))
    .query(({ ctx, input }) => ctx.services.erasure.preview(input)),

  erase: mutationProcedure({
    access: 'erasure',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    approval: 'erase-person',
    sensitiveAction: 'erase-person', // It deletes the keys with which mail to the address is encrypted.
  })
    .input(
      z.strictObject({
        address,
        confirm: singleLineString(320),
        despiteWaiting: z.boolean().default(false),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.erasure.erase)),

  list: queryProcedure({
    access: 'erasure',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.erasure.list()),

  proof: queryProcedure({
    access: 'erasure',
    scope: 'gateway',
    supportsPastView: false,
    discloses: dataExport('address'),
  })
    .input(z.strictObject({ address, position: position.nullable().default(null) }))
    .query(async ({ ctx, input }) => ({
      fileName: 'erasure.txt',
      mediaType: 'text/plain',
      base64: Buffer.from(await ctx.services.erasure.proof(input)).toString('base64'),
    })),
});
