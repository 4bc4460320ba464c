/** Procedures for devices and relays. */

import { z } from 'zod';
import { deviceSettingsSchema } from '#domain/mail/devices/device.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const PEM_CHARS_MAX = 50_000;
const GRACE_HOURS_MAX = 90 * 24;

const name = singleLineString(40);
const pem = z.string().trim().min(1).max(PEM_CHARS_MAX);
const certificate = z.union([
  z.strictObject({ by: z.literal('fingerprint'), sha256: singleLineString(100) }),
  z.strictObject({ by: z.literal('name'), name: singleLineString(253), authority: pem }),
]);

export const devicesRouter = router({
  list: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.devices.state()),

  add: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-mail-flow',
  })
    .input(
      z.strictObject({
        name: nameInput('punctuation'),
        settings: deviceSettingsSchema,
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.devices.add)),
  change: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: defineExposure<{ name: string }>('change-mail-flow', {
      before: async ({ name }, { devices }) => ({
        settings: (await devices.state()).devices.find((device) => device.name === name)?.settings,
      }),
      exemptPaths: ['settings.note', 'settings.mailsPerHour'],
    }),
  })
    .input(z.strictObject({ name, settings: deviceSettingsSchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.devices.change)),
  newPassword: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: { recordedAs: 'DevicePasswordSet' },
    dangerous: true,
    sensitiveAction: 'change-mail-flow',
  })
    .input(
      z.strictObject({
        name,
        /** How long the previous password stays valid. */
        oldForHours: z.number().int().min(0).max(GRACE_HOURS_MAX).default(0),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.devices.resetPassword)),
  dropPasswords: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, reason }))
    .mutation(forwardTo((services) => services.devices.dropPasswords)),
  issueCertificate: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: { recordedAs: 'CertificateIssued' },
    dangerous: true,
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name, reason: optionalReason }))
    .mutation(forwardTo((services) => services.devices.issueCertificate)),
  trustCertificate: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name, certificate: pem, reason: optionalReason }))
    .mutation(forwardTo((services) => services.devices.trustCertificate)),
  trustName: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-mail-flow',
  })
    .input(
      z.strictObject({
        name,
        host: singleLineString(253),
        authority: pem.nullable(),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.devices.trustName)),
  distrust: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, certificate, reason }))
    .mutation(forwardTo((services) => services.devices.distrust)),
  switch: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: defineExposure<{ on: boolean }>('change-mail-flow', { when: ({ on }) => on }),
  })
    .input(z.strictObject({ name, on: z.boolean(), reason }))
    .mutation(forwardTo((services) => services.devices.setEnabled)),
  remove: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, reason }))
    .mutation(forwardTo((services) => services.devices.remove)),
});
