/**
 * Procedures for the responding gateway's `sealgate.yaml` and the cluster's shared settings. Each of the two roles has
 * its own change procedure.
 */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { routePasswordRequest } from '#node/admin/features/system/host/system-types.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { optionalReason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import type { ManagingRole } from '#node/platform/config/editable.ts';
import { settingsExposure } from './settings-exposure.ts';
import type { ShareTarget } from './settings-types.ts';

const VALUE_CHARS_MAX = 100_000; // A thousand routes; the old and new values fit in one event.
const ENTRIES_MAX = 100; // Enough for all changeable entries.

const scope = z
  .string()
  .regex(
    /^(?:file|cluster|site:[A-Za-z0-9 ._-]{1,63}|gateway:[a-z0-9][a-z0-9-]{0,62})$/,
    FIELD_MESSAGES.settingScope,
  );

/** Where `share` puts values that differ from the cluster's. */
const differing = z.enum(['cluster', 'site', 'gateway']).optional();

const entries = z
  .array(
    z.strictObject({
      name: singleLineString(100),
      value: z.string().max(VALUE_CHARS_MAX).nullable(),
      scope: scope.optional(),
    }),
  )
  .min(1)
  .max(ENTRIES_MAX);

const createChangeProcedure = (role: ManagingRole) =>
  mutationProcedure({
    access: role,
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: settingsExposure(role === 'network' ? 'change-mail-flow' : 'change-system'),
  })
    .input(z.strictObject({ entries, version: singleLineString(64).optional(), reason: optionalReason }))
    .mutation(({ ctx, input: { reason: auditReason, ...request } }) =>
      ctx.services.settings.change({ role, ...request }, actorFromContext(ctx, auditReason)),
    );

const readProcedure = queryProcedure({
  access: 'system',
  roles: ['network-operator', 'system-operator'],
  additionalAreas: ['network'],
  scope: 'gateway',
  supportsPastView: false,
  discloses: 'nothing',
});

export const settingsRouter = router({
  state: readProcedure.query(({ ctx }) => ctx.services.settings.state()),
  preview: readProcedure
    .input(z.strictObject({ entries }))
    .mutation(({ ctx, input }) => ctx.services.settings.preview(input.entries)),
  compare: readProcedure.query(({ ctx }) => ctx.services.settings.compare()),
  testRoutes: readProcedure.query(({ ctx }) => ctx.services.drill.testOwnRoutes()),
  sharePlan: readProcedure
    .input(z.strictObject({ differing }))
    .query(({ ctx, input }) => ctx.services.settings.sharePlan(input)),
  // It covers the entries of both roles.
  share: mutationProcedure({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: defineExposure<{ differing?: ShareTarget }>('change-system', {
      approvalScope: async ({ differing }, { settings }) => ({
        differing,
        rows: (await settings.sharePlan({ differing })).rows,
      }),
      requiresResubmit: true,
    }),
  })
    .input(z.strictObject({ differing, reason: optionalReason }))
    .mutation(forwardTo((services) => services.settings.share)),
  changeNetwork: createChangeProcedure('network'),
  changeSystem: createChangeProcedure('system'),
  setRoutePassword: mutationProcedure({
    access: 'network',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-mail-flow',
  })
    .input(routePasswordRequest.safeExtend({ reason: optionalReason }))
    .mutation(({ ctx, input: { reason: auditReason, ...request } }) =>
      ctx.services.system.setRoutePassword(request, actorFromContext(ctx, auditReason)),
    ),
});
