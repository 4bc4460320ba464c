/** What the stage `stamp` gives to those that sign and encrypt. */

import type { SmallFile } from '#domain/formats/mime/attach-files.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import type { CopyGroup } from '#domain/mail/groups.ts';
import type { MailboxCopy, PlannedMail, Version } from '#domain/mail/stages.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { PdfMailbox } from '#node/pki/keys/restricted-ports.ts';
import type { MailboxResponse, PdfPasswordResponse, RecipientKeys } from './requests.ts';

export type KeyFiles = Readonly<Record<SignMethod, readonly SmallFile[]>>;

/** The answer about one recipient, and the password where there is one. */
export interface PdfAccess {
  readonly answer: PdfPasswordResponse;
  readonly password: string | null;
  /** Where the letter is read online; absent: nowhere. */
  readonly mailbox?: PdfMailbox;
}

/** The answer about one recipient, and the password from inside if the sender is to receive it. */
export interface MailboxAccess {
  readonly answer: MailboxResponse;
  readonly password: string | null;
}

/** Each group of recipients with its mail as it is to leave, but for signature and encryption. */
export interface RewrittenMail extends PlannedMail {
  /** By recipient, for those that are to get a PDF. Those whose answer waits are in no group. */
  readonly passwords: ReadonlyMap<string, PdfAccess>;
  /** The same for those whose mail goes into a mailbox of the webmail. */
  readonly mailboxes: ReadonlyMap<string, MailboxAccess>;
  readonly groups: readonly CopyGroup[];
  /** Of the author, for plans that want them. */
  readonly keyFiles: KeyFiles;
}

/** Protects one group's mail with one technology: S/MIME, OpenPGP, PDF, webmail. */
export interface OnlineCopy {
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
      readonly online?: OnlineCopy;
      /** For the trace: not quite as it was asked for. */
      readonly note?: Reason;
    }
  | { readonly failure: FailureName; readonly detail: string };

/** Signs and encrypts for one technology; keeps what several groups of one mail share. */
export type Protector = (
  version: Version,
  group: CopyGroup,
  recipients: readonly RecipientKeys[],
) => Promise<Protected>;
