/**
 * What the gateway finds out about mail from outside before it opens it, for the own mail server: SPF, DKIM, DMARC, ARC.
 *
 * Stream `policy/mail-checks`. Off until an operator turns it on: each mail then costs questions to DNS.
 */
import { accept, type Decider, type Instant, refuse } from '#domain/kernel/decider.ts';

export const MAIL_CHECKS_STREAM = 'policy/mail-checks';

export interface MailChecks {
  /** Of mail that these listeners take; `all`: every one for mail from outside. */
  readonly listeners: 'all' | readonly string[];
  /** What was checked is sealed by ARC, where a mail domain has keys for it. */
  readonly seals: boolean;
  /** The mail domain of ours that seals; null: that of the recipient. */
  readonly sealer: string | null;
}

export interface ChooseMailChecks extends MailChecks {
  readonly type: 'ChooseMailChecks';
  readonly at: Instant;
}

export interface MailChecksChosen extends MailChecks {
  readonly type: 'MailChecksChosen';
  readonly at: Instant;
}

export const NO_CHECKS: MailChecks = { listeners: [], seals: true, sealer: null };

const LISTENERS_MAX = 100;

export const mailChecksDecider: Decider<ChooseMailChecks, MailChecksChosen, MailChecks, 'malformed'> = {
  zero: NO_CHECKS,
  decide({ listeners, seals, sealer, at }, present) {
    if (listeners !== 'all' && (listeners.length > LISTENERS_MAX || listeners.includes('')))
      return refuse('malformed');
    const names = listeners === 'all' ? listeners : [...new Set(listeners)].sort();
    const chosen: MailChecks = { listeners: names, seals, sealer };
    if (JSON.stringify(chosen) === JSON.stringify(present)) return accept();
    return accept({ type: 'MailChecksChosen', ...chosen, at });
  },
  evolve: (_, { listeners, seals, sealer }) => ({ listeners, seals, sealer }),
  schemas: { MailChecksChosen: 1 },
};

export const checksAt = ({ listeners }: MailChecks, listener: string): boolean =>
  listeners === 'all' || listeners.includes(listener);
