/** Procedures for directories that the gateway synchronises automatically. */

import { z } from 'zod';
import { directorySchema } from '#domain/users/directories.ts';
import { exposure } from '#node/admin/server/api/exposure.ts';
import {
  change,
  forwardTo,
  line,
  optionalReason,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';

const name = line(60).min(1);

export const directoriesRouter = router({
  list: read({ access: 'people', scope: 'gateway', past: true, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.services.directories.list(),
  ),

  set: change({
    access: 'people',
    scope: 'gateway',
    discloses: 'nothing',
    exposes: exposure<{ settings: { name: string } }>('change-directory', {
      before: async ({ settings }, { directories }) => ({
        settings: (await directories.list()).find((directory) => directory.settings.name === settings.name)
          ?.settings,
      }),
      describe: ({ settings }) => ({ name: settings.name, settings }),
      harmless: ['settings.everyMinutes', 'settings.patienceHours'],
    }),
  })
    .input(z.strictObject({ settings: directorySchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.directories.set)),

  remove: change({ access: 'people', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, reason }))
    .mutation(forwardTo((services) => services.directories.remove)),

  /** Changes nothing, but is a mutation because it binds to the servers. */
  test: change({ access: 'people', scope: 'gateway', discloses: 'nothing', costly: true })
    .input(z.strictObject({ settings: directorySchema }))
    .mutation(({ ctx, input }) => ctx.services.directories.test(input)),

  /** A mutation for the same reason as `test`. */
  preview: change({ access: 'people', scope: 'gateway', discloses: 'nothing', costly: true })
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.services.directories.preview(input)),

  sync: change({ access: 'people', scope: 'gateway', discloses: 'nothing', costly: true })
    .input(z.strictObject({ name, confirmed: z.boolean().default(false), reason: optionalReason }))
    .mutation(forwardTo((services) => services.directories.sync)),
});
