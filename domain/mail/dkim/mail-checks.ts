/**
 * Settings for the SPF, DKIM, DMARC and ARC checks that the gateway runs on incoming mail before decrypting it, on
 * behalf of the internal mail server.
 *
 * Stream `policy/mail-checks`. Disabled by default, because the checks cost DNS lookups for every message.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const MAIL_CHECKS_STREAM = 'policy/mail-checks';

export interface MailChecks {
  /** The listeners whose mail is checked. `all` means every external listener. */
  readonly listeners: 'all' | readonly string[];
  /** Checked messages get an ARC seal, if a mail domain has keys for it. */
  readonly seals: boolean;
  /** The internal mail domain that seals. Null uses the recipient's domain. */
  readonly sealer: string | null;
}

export type ChooseMailChecks = Timed<{ type: 'ChooseMailChecks' } & MailChecks>;

export type MailChecksChosen = Timed<{ type: 'MailChecksChosen' } & MailChecks>;

export const NO_CHECKS: MailChecks = { listeners: [], seals: true, sealer: null };

const LISTENERS_MAX = 100;

export const mailChecksDecider: Decider<ChooseMailChecks, MailChecksChosen, MailChecks, 'malformed'> = {
  zero: NO_CHECKS,
  decide({ listeners, seals, sealer, at }, current) {
    if (listeners !== 'all' && (listeners.length > LISTENERS_MAX || listeners.includes('')))
      return refuse('malformed');
    const names = listeners === 'all' ? listeners : [...new Set(listeners)].sort();
    const chosen: MailChecks = { listeners: names, seals, sealer };
    if (JSON.stringify(chosen) === JSON.stringify(current)) return accept();
    return accept({ type: 'MailChecksChosen', ...chosen, at });
  },
  evolve: (_, { listeners, seals, sealer }) => ({ listeners, seals, sealer }),
  schemas: { MailChecksChosen: 1 },
};

export const checksAt = ({ listeners }: MailChecks, listener: string): boolean =>
  listeners === 'all' || listeners.includes(listener);
