/** What the stage `stamp` gives to those that sign and encrypt. */
import type { CopyGroup } from '#domain/mail/groups.ts';
import type { PlannedMail } from '#domain/mail/line.ts';
import type { MailboxPassed } from './ask-mailboxes.ts';
import type { PdfPassed } from './ask-pdf-passwords.ts';
import type { KeyFiles } from './key-files.ts';

/** Each group of recipients with its mail as it is to leave, but for signature and encryption. */
export interface StampedMail extends PlannedMail {
  /** By recipient, for those that are to get a PDF. Those whose answer waits are in no group. */
  readonly passwords: ReadonlyMap<string, PdfPassed>;
  /** The same for those whose mail goes into a mailbox of the webmail. */
  readonly mailboxes: ReadonlyMap<string, MailboxPassed>;
  readonly groups: readonly CopyGroup[];
  /** Of the author, for plans that want them. */
  readonly keyFiles: KeyFiles;
}
