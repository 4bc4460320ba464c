/** Procedures for directories that the gateway synchronises automatically. */

import { z } from 'zod';
import { directorySchema } from '#domain/users/directories.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const name = singleLineString(60).min(1);

export const directoriesRouter = router({
  list: queryProcedure({
    access: 'people',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.directories.list()),

  set: mutationProcedure({
    access: 'people',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: defineExposure<{ settings: { name: string } }>('change-directory', {
      before: async ({ settings }, { directories }) => ({
        settings: (await directories.list()).find((directory) => directory.settings.name === settings.name)
          ?.settings,
      }),
      describe: ({ settings }) => ({ name: settings.name, settings }),
      exemptPaths: ['settings.everyMinutes', 'settings.patienceHours'],
    }),
  })
    .input(z.strictObject({ settings: directorySchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.directories.set)),

  remove: mutationProcedure({ access: 'people', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, reason }))
    .mutation(forwardTo((services) => services.directories.remove)),

  /** Changes nothing, but is a mutation because it binds to the servers. */
  test: mutationProcedure({ access: 'people', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(z.strictObject({ settings: directorySchema }))
    .mutation(({ ctx, input }) => ctx.services.directories.test(input)),

  /** A mutation for the same reason as `test`. */
  preview: mutationProcedure({ access: 'people', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.services.directories.preview(input)),

  sync: mutationProcedure({ access: 'people', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(z.strictObject({ name, confirmed: z.boolean().default(false), reason: optionalReason }))
    .mutation(forwardTo((services) => services.directories.sync)),
});
