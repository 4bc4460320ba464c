/** Procedures about devices and relays. */
import { z } from 'zod';
import { deviceSettingsSchema } from '#domain/mail/devices/device-settings.ts';
import { actorOf, change, line, optionalReason, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { DevicesPort } from './devices-port.ts';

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
  list: read.query(({ ctx }) => ctx.ports.devices.state()),

  add: change
    .input(z.strictObject({ name, settings: deviceSettingsSchema, reason: optionalReason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) => ctx.ports.devices.add(given, actorOf(ctx, why))),
  change: change
    .input(z.strictObject({ name, settings: deviceSettingsSchema, reason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.devices.change(given, actorOf(ctx, why)),
    ),
  newPassword: change
    .input(
      z.strictObject({
        name,
        oldForHours: z.number().int().min(0).max(OLD_HOURS_MAX).default(0),
        reason: optionalReason,
      }),
    )
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.devices.newPassword(given, actorOf(ctx, why)),
    ),
  dropPasswords: change
    .input(z.strictObject({ name, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.devices.dropPasswords({ name: input.name }, actorOf(ctx, input.reason)),
    ),
  issueCertificate: change
    .input(z.strictObject({ name, reason: optionalReason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.devices.issueCertificate({ name: input.name }, actorOf(ctx, input.reason)),
    ),
  trustCertificate: change
    .input(z.strictObject({ name, certificate: pem, reason: optionalReason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.devices.trustCertificate(given, actorOf(ctx, why)),
    ),
  trustName: change
    .input(z.strictObject({ name, host: line(253), authority: pem.nullable(), reason: optionalReason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.devices.trustName(given, actorOf(ctx, why)),
    ),
  distrust: change
    .input(z.strictObject({ name, certificate, reason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.devices.distrust(given, actorOf(ctx, why)),
    ),
  switch: change
    .input(z.strictObject({ name, on: z.boolean(), reason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.devices.switch(given, actorOf(ctx, why)),
    ),
  remove: change
    .input(z.strictObject({ name, reason }))
    .mutation(({ ctx, input }) => ctx.ports.devices.remove({ name: input.name }, actorOf(ctx, input.reason))),
});
