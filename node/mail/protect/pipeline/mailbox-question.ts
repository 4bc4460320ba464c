/** What the line asks of the main thread about one recipient's mailbox in the webmail: that it is there, and what it is. */
import type { Language } from '#domain/kernel/language.ts';
import type { MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';

export interface MailboxQuestion {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  /** The sender has another password made. */
  readonly reset: boolean;
}

export type MailboxAnswer = { readonly senderLanguage: Language } & (
  | {
      readonly kind: 'ready';
      readonly record: MailboxRecord;
      /** Names of the webmail servers; each gets the mail. */
      readonly servers: readonly string[];
      /** Where the password from inside stands, for `keys`. */
      readonly stream: string;
      readonly password: number;
      /** Made for this mail: its sender is told the password. */
      readonly isNew: boolean;
      /** The partner had another one before. */
      readonly isRenewed: boolean;
      /** The partner has chosen a password since. */
      readonly isChosen: boolean;
      /** Who tells the partner a password that is not chosen yet; null: a messenger, or an operator has done it. */
      readonly toldBy: string | null;
      readonly delivery: 'sender' | 'messenger';
      readonly partnerLanguage: Language;
      /** Where the partner signs in. */
      readonly url: string;
      readonly keepDays: number;
      /** Others were announced a short while ago: this one is then, if it is still unread; null: at once. */
      readonly announceAtMs: number | null;
    }
  | {
      /** For the partner to choose a password; for the log, or the messenger, to be back. */
      readonly kind: 'waits';
      readonly why: 'registration' | 'quorum' | 'messenger';
      /** Registration: when it ends. */
      readonly untilMs: number;
    }
);
