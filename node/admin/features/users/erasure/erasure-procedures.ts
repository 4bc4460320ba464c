/** Procedures about the erasure of a person's or partner's data. */
import { z } from 'zod';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { ErasurePort } from './erasure-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly erasure: ErasurePort;
  }
}

const address = line(320).min(3);
const position = z.string().regex(/^[1-9]\d{0,18}$/);

export const erasureProcedures = router({
  preview: read
    .input(z.strictObject({ address }))
    .query(({ ctx, input }) => ctx.ports.erasure.preview(input)),

  erase: change
    .input(
      z.strictObject({ address, confirm: line(320), despiteWaiting: z.boolean().default(false), reason }),
    )
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.erasure.erase(request, actorOf(ctx, why)),
    ),

  list: read.query(({ ctx }) => ctx.ports.erasure.list()),

  proof: read
    .input(z.strictObject({ address, position: position.nullable().default(null) }))
    .query(async ({ ctx, input }) => ({
      fileName: 'erasure.txt',
      mediaType: 'text/plain',
      base64: Buffer.from(await ctx.ports.erasure.proof(input)).toString('base64'),
    })),
});
