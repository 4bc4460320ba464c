/** Settings for log forwarding and alert timing. */
import { z } from 'zod';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { editable } from './editable.ts';
import { filePath, nonNegative } from './setting-schemas.ts';
import { parseSyslogAddress } from './syslog-address.ts';

export const logSettings = z.strictObject({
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
  tlsCaFile: filePath.optional(),
  tlsCertificate: filePath.optional(),
  tlsKey: filePath.optional(),
});

export const alertSettings = z.strictObject({
  /** Longer than a process or another gateway needs to restart. */
  raiseAfterMs: editable(nonNegative.default(2 * MINUTE_MS), { role: 'system' }),
  endAfterMs: editable(nonNegative.default(5 * MINUTE_MS), { role: 'system' }),
  remindAfterMs: editable(nonNegative.default(DAY_MS), { role: 'system' }),
  pageUrl: editable(
    z.url({ protocol: /^https?$/, error: 'an address that begins with https://' }).optional(),
    { role: 'system' },
  ),
});
