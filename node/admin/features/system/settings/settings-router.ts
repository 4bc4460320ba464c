/** Procedures for the responding gateway's `sealgate.yaml`. Each of the two roles has its own change procedure. */
import { z } from 'zod';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { ManagingRole } from './settings-types.ts';

const VALUE_CHARS_MAX = 100_000; // A thousand routes; the old and new values fit in one event.
const ENTRIES_MAX = 50; // Enough for all changeable entries.

const entries = z
  .array(z.strictObject({ name: line(100), value: z.string().max(VALUE_CHARS_MAX).nullable() }))
  .min(1)
  .max(ENTRIES_MAX);

const changeBy = (role: ManagingRole) =>
  change({ access: role, scope: 'gateway', discloses: 'nothing', dangerous: true })
    .input(z.strictObject({ entries, version: line(64).optional(), reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.services.settings.change({ role, ...request }, actorOf(ctx, why)),
    );

const readSettings = read({
  access: 'system',
  roles: ['network-operator', 'system-operator'],
  alsoIn: ['network'],
  scope: 'gateway',
  past: false,
  discloses: 'nothing',
});

export const settingsRouter = router({
  state: readSettings.query(({ ctx }) => ctx.services.settings.state()),
  preview: readSettings
    .input(z.strictObject({ entries }))
    .mutation(({ ctx, input }) => ctx.services.settings.preview(input.entries)),
  changeNetwork: changeBy('network'),
  changeSystem: changeBy('system'),
});
