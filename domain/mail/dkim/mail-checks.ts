/**
 * Settings for the SPF, DKIM, DMARC and ARC checks that the gateway runs on incoming mail before decrypting it, on
 * behalf of the internal mail server.
 *
 * Disabled by default, because the checks cost DNS lookups for every message.
 */
import { z } from 'zod';
import { defineSetting } from '#domain/kernel/setting.ts';

export interface MailChecks {
  /** The listeners whose mail is checked. `all` means every external listener. */
  readonly listeners: 'all' | readonly string[];
  /** Checked messages get an ARC seal, if a mail domain has keys for it. */
  readonly seals: boolean;
  /** The internal mail domain that seals. Null uses the recipient's domain. */
  readonly sealer: string | null;
}

export const NO_CHECKS: MailChecks = { listeners: [], seals: true, sealer: null };

const LISTENERS_MAX = 100;

const mailChecksSchema: z.ZodType<MailChecks> = z.object({
  listeners: z.union([z.literal('all'), z.array(z.string().min(1)).max(LISTENERS_MAX)]),
  seals: z.boolean(),
  sealer: z.string().nullable(),
});

export const mailChecksSetting = defineSetting({
  name: 'mailChecks',
  stream: 'policy/mail-checks',
  event: 'MailChecksChosen',
  field: null,
  schema: mailChecksSchema,
  initial: NO_CHECKS,
  normalise: (checks) =>
    checks.listeners === 'all' ? checks : { ...checks, listeners: [...new Set(checks.listeners)].sort() },
  admin: { audit: 'own-section' },
});

export const isListenerChecked = ({ listeners }: MailChecks, listener: string): boolean =>
  listeners === 'all' || listeners.includes(listener);
