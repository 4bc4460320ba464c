/**
 * Protects one group's mail with one technology: S/MIME, OpenPGP, PDF, webmail.
 */

import type { FailureName } from '#domain/kernel/outcome.ts';
import type { CopyGroup } from '#domain/mail/groups.ts';
import type { MailboxCopy, Version } from '#domain/mail/line.ts';
import type { RecipientKeys } from './facts.ts';

export interface OnlineLetter {
  /** Of the copy for the mailbox, among those of the mail. */
  readonly index: number;
  readonly pieces: Iterable<Uint8Array>;
  readonly sevenBit: boolean;
  readonly mailbox: MailboxCopy;
}

/** The octets of one outgoing mail, or why it cannot be. */
export type Protected =
  | {
      readonly pieces: Iterable<Uint8Array>;
      readonly sevenBit: boolean;
      readonly mailbox?: MailboxCopy;
      /** The same for a mailbox, beside it. */
      readonly online?: OnlineLetter;
      /** For the trace: not quite as it was asked for. */
      readonly note?: string;
    }
  | { readonly failure: FailureName; readonly detail: string };

/** Signs and encrypts for one technology; keeps what several groups of one mail share. */
export type Protector = (
  version: Version,
  group: CopyGroup,
  recipients: readonly RecipientKeys[],
) => Promise<Protected>;
