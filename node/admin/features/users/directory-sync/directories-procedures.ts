/** Procedures about directories that the gateway reads by itself. */
import { z } from 'zod';
import { directorySchema } from '#domain/users/directories.ts';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { DirectoriesPort } from './directories-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly directories: DirectoriesPort;
  }
}

const name = line(60).min(1);

export const directoriesProcedures = router({
  list: read.query(({ ctx }) => ctx.ports.directories.list()),

  set: change
    .input(z.strictObject({ settings: directorySchema, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.directories.set({ settings: input.settings }, actorOf(ctx, input.reason)),
    ),

  remove: change
    .input(z.strictObject({ name, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.directories.remove({ name: input.name }, actorOf(ctx, input.reason)),
    ),

  /** Changes nothing here, but signs in at the servers. */
  test: change
    .input(z.strictObject({ settings: directorySchema }))
    .mutation(({ ctx, input }) => ctx.ports.directories.test(input)),

  /** As `test`. */
  preview: change
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.ports.directories.preview(input)),

  sync: change
    .input(z.strictObject({ name, confirmed: z.boolean().default(false), reason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.directories.sync(given, actorOf(ctx, why)),
    ),
});
