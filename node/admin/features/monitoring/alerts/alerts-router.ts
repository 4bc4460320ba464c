/** Procedures for alert channels and the alert history. Active alerts are in `status.overview`. */

import { z } from 'zod';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { base64Input, SMALL_FILE_BYTES_MAX } from '#node/admin/server/api/file-input.ts';
import { limitMessage } from '#node/admin/server/api/invalid-field.ts';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import { optionalReason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const SECRET_CHARS_MIN = 24; // Still 100 bits after a `whsec_` prefix.

const name = nameInput('hyphens');

/** Whoever can change or remove a channel can keep the alerts of content protection from reaching anybody. */
const changeChannel = mutationProcedure({
  access: 'system',
  scope: 'gateway',
  discloses: 'nothing',
  sensitiveAction: defineExposure<{ name: string; kind?: string; target?: string; least?: string }>(
    'change-system',
    {
      when: async ({ name }, { alerts }) =>
        (await alerts.channels()).some((channel) => channel.name === name),
      // The path of a webhook is a secret.
      describe: ({ name, kind, target, least: minimumSeverity }) => ({
        channel: name,
        kind,
        target: kind === 'webhook' ? URL.parse(target ?? '')?.host : target,
        minimumSeverity,
      }),
      requiresResubmit: true,
    },
  ),
});

export const alertsRouter = router({
  channels: queryProcedure({
    access: 'system',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.alerts.channels()),

  pageUrl: queryProcedure({
    access: 'system',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.alerts.pageUrl()),

  setChannel: changeChannel
    .input(
      z.strictObject({
        name,
        kind: z.enum(['mail', 'webhook', 'syslog']),
        target: singleLineString(1000).min(1).optional(),
        secret: singleLineString(200)
          .min(SECRET_CHARS_MIN, limitMessage('minCharacters', SECRET_CHARS_MIN))
          .optional(),
        trusted: z
          .strictObject({ base64: base64Input(SMALL_FILE_BYTES_MAX) })
          .nullable()
          .optional(),
        /** The minimum severity that the channel receives. */
        least: z.enum(['amber', 'red']).default('amber'),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.alerts.setChannel)),

  removeChannel: changeChannel
    .input(z.strictObject({ name, reason: optionalReason }))
    .mutation(forwardTo((services) => services.alerts.removeChannel)),

  // Records nothing, but is a mutation because it sends a notification.
  test: mutationProcedure({ access: 'system', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.services.alerts.test(input)),

  history: queryProcedure({
    access: 'system',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.alerts.history()),
});
