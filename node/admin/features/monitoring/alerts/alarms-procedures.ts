/** Procedures about the channels of alarms and the history of alarms; `status.overview` has those of the moment. */
import { z } from 'zod';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { AlarmsPort } from './alarms-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly alarms: AlarmsPort;
  }
}

const SECRET_CHARS_MIN = 24; // With `whsec_` in front still 100 bits.
const FILE_BASE64_MAX = 500_000; // Some certificates.

const name = z.string().regex(/^[a-z0-9][a-z0-9-]{0,39}$/, 'up to 40 lower-case letters, digits and hyphens');

export const alarmsProcedures = router({
  channels: read.query(({ ctx }) => ctx.ports.alarms.channels()),

  setChannel: change
    .input(
      z.strictObject({
        name,
        kind: z.enum(['mail', 'webhook', 'syslog']),
        target: line(1000).min(1).optional(),
        secret: line(200).min(SECRET_CHARS_MIN, `${SECRET_CHARS_MIN} characters or more`).optional(),
        trusted: z
          .strictObject({ base64: z.base64().max(FILE_BASE64_MAX) })
          .nullable()
          .optional(),
        least: z.enum(['amber', 'red']).default('amber'),
        reason,
      }),
    )
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.alarms.setChannel(request, actorOf(ctx, why)),
    ),

  removeChannel: change
    .input(z.strictObject({ name, reason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.alarms.removeChannel(request, actorOf(ctx, why)),
    ),

  // It records nothing, but somebody gets a message.
  test: change.input(z.strictObject({ name })).mutation(({ ctx, input }) => ctx.ports.alarms.test(input)),

  history: read.query(({ ctx }) => ctx.ports.alarms.history()),
});
