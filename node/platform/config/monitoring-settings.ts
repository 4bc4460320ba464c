/** Settings for log forwarding and alert timing. */
import { z } from 'zod';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { editable } from './editable.ts';
import { filePath, nonNegative } from './setting-schemas.ts';
import { parseSyslogAddress } from './syslog-address.ts';

export const logSettings = z.strictObject({
  /** If absent, logs go only to standard error. */
  syslog: z
    .string()
    .refine(
      (text) => parseSyslogAddress(text) !== null,
      'udp://HOST, tcp://HOST or tls://HOST, also with a port, or unix:/dev/log',
    )
    .optional(),
  facility: z
    .enum(['mail', 'daemon', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'])
    .default('mail'),
  /** A PEM file with the CAs to trust for the syslog server, instead of the built-in ones. */
  tlsCaFile: filePath.optional(),
  /** PEM files with the client certificate for a server that asks for one (RFC 5425 §4.2.1). */
  tlsCertificate: filePath.optional(),
  tlsKey: filePath.optional(),
});

export const alertSettings = z.strictObject({
  /** Longer than a process or another gateway needs to restart. */
  raiseAfterMs: editable(nonNegative.default(2 * MINUTE_MS), { role: 'system' }),
  /** A problem that recurs within this time continues the same alert. */
  endAfterMs: editable(nonNegative.default(5 * MINUTE_MS), { role: 'system' }),
  /** 0 disables reminders. */
  remindAfterMs: editable(nonNegative.default(DAY_MS), { role: 'system' }),
  /** The admin UI's URL. By default it is built from `hostname` and `web.port`. */
  pageUrl: editable(
    z.url({ protocol: /^https?$/, error: 'an address that begins with https://' }).optional(),
    { role: 'system' },
  ),
});
