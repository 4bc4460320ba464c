/** Where this machine's log messages go beside standard error, and how patient it is with alarms. */
import { z } from 'zod';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { filePath } from './setting-schemas.ts';
import { syslogAddress } from './syslog-address.ts';

export const logSettings = z.strictObject({
  /** Absent: nowhere else. */
  syslog: z
    .string()
    .refine(
      (text) => syslogAddress(text) !== null,
      'udp://HOST, tcp://HOST or tls://HOST, also with a port, or unix:/dev/log',
    )
    .optional(),
  facility: z
    .enum(['mail', 'daemon', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'])
    .default('mail'),
  /** PEM; whom the certificate of a syslog server must be from, instead of the built-in authorities. */
  tlsCaFile: filePath.optional(),
});

export const alarmSettings = z.strictObject({
  /** Longer than a restart of a process or of another gateway takes. */
  raiseAfterMs: z
    .number()
    .int()
    .nonnegative()
    .default(2 * MINUTE_MS),
  /** What comes back within this time is the same alarm. */
  endAfterMs: z
    .number()
    .int()
    .nonnegative()
    .default(5 * MINUTE_MS),
  /** 0: never. */
  remindAfterMs: z
    .number()
    .int()
    .nonnegative()
    .default(24 * 60 * MINUTE_MS),
  /** Where operators open the admin page; absent: by `hostname` and `web.port`. */
  pageUrl: z.url({ protocol: /^https?$/, error: 'an address that begins with https://' }).optional(),
});
