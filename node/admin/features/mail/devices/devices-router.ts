/** Procedures about devices and relays. */
import { z } from 'zod';
import { deviceSettingsSchema } from '#domain/mail/devices/device-settings.ts';
import {
  change,
  forwardTo,
  line,
  optionalReason,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';
import type { DevicesPort } from './devices-types.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly devices: DevicesPort;
  }
}

const PEM_CHARS_MAX = 50_000;
const OLD_HOURS_MAX = 90 * 24;

const name = line(40);
const pem = z.string().trim().min(1).max(PEM_CHARS_MAX);
const certificate = z.union([
  z.strictObject({ by: z.literal('fingerprint'), sha256: line(100) }),
  z.strictObject({ by: z.literal('name'), name: line(253), authority: pem }),
]);

export const devicesProcedures = router({
  list: read({ access: 'mail-flow', scope: 'gateway', past: true, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.ports.devices.state(),
  ),

  add: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, settings: deviceSettingsSchema, reason: optionalReason }))
    .mutation(forwardTo((ports) => ports.devices.add)),
  change: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, settings: deviceSettingsSchema, reason }))
    .mutation(forwardTo((ports) => ports.devices.change)),
  newPassword: change({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: { recordedAs: 'DevicePasswordSet' },
    dangerous: true,
  })
    .input(
      z.strictObject({
        name,
        oldForHours: z.number().int().min(0).max(OLD_HOURS_MAX).default(0),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((ports) => ports.devices.newPassword)),
  dropPasswords: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, reason }))
    .mutation(forwardTo((ports) => ports.devices.dropPasswords)),
  issueCertificate: change({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: { recordedAs: 'CertificateIssued' },
    dangerous: true,
  })
    .input(z.strictObject({ name, reason: optionalReason }))
    .mutation(forwardTo((ports) => ports.devices.issueCertificate)),
  trustCertificate: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, certificate: pem, reason: optionalReason }))
    .mutation(forwardTo((ports) => ports.devices.trustCertificate)),
  trustName: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, host: line(253), authority: pem.nullable(), reason: optionalReason }))
    .mutation(forwardTo((ports) => ports.devices.trustName)),
  distrust: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, certificate, reason }))
    .mutation(forwardTo((ports) => ports.devices.distrust)),
  switch: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, on: z.boolean(), reason }))
    .mutation(forwardTo((ports) => ports.devices.switch)),
  remove: change({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, reason }))
    .mutation(forwardTo((ports) => ports.devices.remove)),
});
