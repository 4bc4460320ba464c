/** What the `rewrite` stage passes to signing and encryption. */

import type { SmallFile } from '#domain/formats/mime/attach-files.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { MailboxCopy, MessageVersion, PlannedMail } from '#domain/mail/stages.ts';
import type { NumberOutcome } from '#domain/partners/sms/subject-command.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { PdfMailbox } from '#node/pki/keys/restricted-ports.ts';
import type { RecipientKeys } from './facts.ts';
import type { MailboxResponse, PdfPasswordResponse } from './passwords.ts';

export type KeyFiles = Readonly<Record<SignMethod, readonly SmallFile[]>>;

/** The main thread's response for one recipient, and the password if there is one. */
export interface PdfAccess {
  readonly response: PdfPasswordResponse;
  readonly password: string | null;
  /** The mailbox for reading the message online, if any. */
  readonly mailbox?: PdfMailbox;
  /** The recipient's webmail account, if it gets a copy too. */
  readonly account?: Extract<MailboxResponse, { kind: 'ready' }>;
}

/** The main thread's response for one recipient, and the generated password if the sender is to receive it. */
export interface MailboxAccess {
  readonly response: MailboxResponse;
  readonly password: string | null;
}

/** The final message for each group of recipients, before signing and encryption. */
export interface RewrittenMail extends PlannedMail {
  /** By recipient, for those who get a PDF. Recipients who have to wait are in no group. */
  readonly passwords: ReadonlyMap<string, PdfAccess>;
  /** The same for recipients whose message goes to a webmail mailbox. */
  readonly mailboxes: ReadonlyMap<string, MailboxAccess>;
  readonly groups: readonly CopyGroup[];
  /** Includes the groups that a previous gateway has sent. Linked files and online copies are numbered after them. */
  readonly groupCount: number;
  /** Set in the stage `protect`, for the names of copies in webmail. */
  readonly hasOutdatedGateway?: true;
  /** The author's keys, for plans that attach them. */
  readonly keyFiles: KeyFiles;
  /** The result of processing a mobile number in the subject. */
  readonly numberOutcome?: NumberOutcome | null;
}

/** A webmail copy of a message that is sent as a PDF. */
export interface OnlineCopy {
  /** Its index among the message's copies. */
  readonly index: number;
  readonly chunks: Iterable<Uint8Array>;
  readonly sevenBit: boolean;
  readonly mailbox: MailboxCopy;
}

/** The bytes of one outgoing message, or the reason why it could not be protected. */
export type ProtectionResult =
  | {
      readonly chunks: Iterable<Uint8Array>;
      readonly sevenBit: boolean;
      readonly mailbox?: MailboxCopy;
      /** In the order of the recipients. */
      readonly encryptedTo?: readonly string[];
      /** For the trace: how the result differs from what was requested. */
      readonly note?: Reason;
    }
  | ProtectionFailure;

export interface ProtectionFailure {
  readonly failure: FailureName;
  readonly detail: string;
}

/** Protects a group's message with one technology (S/MIME, OpenPGP, PDF or webmail), caching work that groups share. */
export type Protector = (
  version: MessageVersion,
  group: CopyGroup,
  recipients: readonly RecipientKeys[],
) => Promise<ProtectionResult>;
