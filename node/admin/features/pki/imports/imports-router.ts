/** Procedures for bulk import: chunked upload, the job, its progress and its report. */
import { z } from 'zod';
import { dataExport } from '#node/admin/server/api/procedure-meta.ts';
import { actorOf, change, line, optionalReason, read, router } from '#node/admin/server/api/trpc.ts';

const PART_BASE64_MAX = 12 * 1024 * 1024; // A little over 8 MB of data; a request may have 15 MB.
const id = z.uuid();

export const importsRouter = router({
  upload: change({ access: 'certificates', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ id, offset: z.number().int().min(0), base64: z.base64().max(PART_BASE64_MAX) }))
    .mutation(({ ctx, input: { base64, ...part } }) =>
      ctx.services.imports.upload({ ...part, bytes: Buffer.from(base64, 'base64') }, actorOf(ctx, '')),
    ),

  start: change({ access: 'certificates', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({
        id,
        fileName: line(255),
        password: z.string().max(1024).default(''),
        passwordsBase64: z.base64().max(PART_BASE64_MAX).default(''),
        /** Preview only: reports the file's contents with their fingerprints. */
        look: z.boolean().default(false),
        reason: optionalReason,
      }),
    )
    .mutation(({ ctx, input: { passwordsBase64, reason, ...request } }) => {
      const passwords = Buffer.from(passwordsBase64, 'base64');
      return ctx.services.imports.start({ ...request, passwords }, actorOf(ctx, reason));
    }),

  state: read({ access: 'certificates', scope: 'gateway', past: false, discloses: 'nothing' })
    .input(z.strictObject({ id, from: z.number().int().min(0).default(0) }))
    .query(({ ctx, input }) => ctx.services.imports.state(input)),

  unfinished: read({ access: 'certificates', scope: 'gateway', past: false, discloses: 'nothing' }).query(
    ({ ctx }) => ctx.services.imports.unfinished(),
  ),

  report: read({ access: 'certificates', scope: 'gateway', past: false, discloses: dataExport('id') })
    .input(z.strictObject({ id }))
    .query(async ({ ctx, input }) => ({
      fileName: 'import.csv',
      mediaType: 'text/csv',
      base64: Buffer.from(await ctx.services.imports.report(input)).toString('base64'),
    })),
});
