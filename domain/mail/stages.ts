/**
 * The mail's type from stage to stage. Each stage takes the type that the one before it gives, so a skipped stage does
 * not compile; the verdict is part of the type from `open` on.
 */

import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { EnvelopeRecipient, RuleNotice, SpoolHeader, Zone } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import type { CloudRouting } from '#domain/mail/cloud/cloud-routes.ts';
import type { NoticeTemplate } from '#domain/partners/notices/notice-template.ts';
import type { MailFacts, Method, RecipientFacts } from '#domain/policy/facts.ts';
import type { CheckedMail } from '#domain/policy/mail-authentication.ts';
import type { Copy, RecipientPlan } from '#domain/policy/plan.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { ExternalSender } from './author.ts';
import type { Conversions } from './conversions.ts';
import type { Verdict } from './verdict.ts';

export interface ReceivedMail {
  readonly header: SpoolHeader;
  readonly octets: Octets;
}

export interface ParsedMail extends ReceivedMail {
  readonly entity: MimeEntity;
}

export interface ClassifiedMail extends ParsedMail {
  readonly facts: MailFacts;
  /** Words in braces, lower case, that are commands where a rule book knows them. */
  readonly wordsGiven: readonly string[];
  /** The one From address, canonical; null when there is none or several. */
  readonly from: string | null;
  /** By the recipient's address in the envelope. */
  readonly recipientFacts: ReadonlyMap<string, RecipientFacts>;
  /** Recipients who stand in To or Cc; all others are blind copies. Keys by `addressKey`. */
  readonly visible: ReadonlySet<string>;
  /** What was found out about a mail from outside, before anything was done with it; null: nothing was asked. */
  readonly checked?: CheckedMail | null;
}

/** The mail as some of its recipients get it: opened with their keys, or as it came. */
export interface Version extends Conversions {
  readonly octets: Octets;
  readonly entity: MimeEntity;
  readonly verdict: Verdict;
  readonly opened: boolean;
  /** Names of key files that are in the store now, and no longer in the mail; each one word. */
  readonly takenOut?: readonly string[];
  /** A `winmail.dat` that is still there was unpacked already: what is left in it has no other form. */
  readonly unpacked?: boolean;
  /** For the trace: what else was changed, or left for a reason. */
  readonly notes?: readonly string[];
  /** The protection covers the header, too: From, To and Subject are what the signer wrote. */
  readonly coversHeader?: boolean;
  /** The subject stood inside the encryption only: it never stands outside another one. */
  readonly hidesSubject?: boolean;
}

export interface OpenedMail extends ClassifiedMail {
  /** By recipient; recipients with the same plaintext share one. */
  readonly versions: ReadonlyMap<string, Version>;
}

export interface PlannedMail extends OpenedMail {
  readonly plans: readonly RecipientPlan[];
}

/** One mail to be queued: its recipients and its octets, in pieces that can be asked for once. */
export interface OutgoingMail {
  /** Stable within this mail: the same on a second run. */
  readonly index: number;
  readonly recipients: readonly EnvelopeRecipient[];
  /** The recipients of the received mail that this copy is for. */
  readonly plannedFor: readonly string[];
  /** Beside the one that they get: a delivery failure alerts an administrator, not the sender. */
  readonly beside?: true;
  readonly copy: Copy;
  readonly zone: 'inside' | 'outside';
  readonly sevenBit: boolean;
  readonly pieces: Iterable<Uint8Array>;
  /** It goes into a mailbox; then `pieces` can be asked for again and again. */
  readonly mailbox?: MailboxCopy;
  /** It tells of the mailbox copy with this index, and leaves when a server has that. */
  readonly follows?: number;
  /** For the trace: made, but not quite as it was asked for. */
  readonly note?: Reason;
}

/** What a mail for webmail needs beside its sealed octets. */
export interface MailboxCopy {
  /** Each gets it. */
  readonly servers: readonly string[];
  readonly delivery: object;
  readonly headerBytes: number;
  /** Tells its owner when the first server has it; null: not now. */
  readonly announcement: OutgoingNotice | null;
}

export interface ReturnedRecipient {
  readonly recipient: EnvelopeRecipient;
  readonly failure: FailureName;
  readonly text: string;
}

export interface HeldRecipient {
  readonly recipient: EnvelopeRecipient;
  readonly reason: string;
  /** Methods that would free it when they become possible; none: a person has to. */
  readonly waitsFor: readonly Method[];
  /** The rule whose action `hold` says so. */
  readonly rule?: string;
  /** A PDF that goes on by itself when its password is there. */
  readonly pdfWait?: PdfWait;
}

/** A PDF that waits: for the partner to choose a password, for the log to take one, for the messenger to carry one. */
export interface PdfWait {
  readonly why: 'registration' | 'quorum' | 'messenger';
  /** Of the mail, not of the pair. */
  readonly sender: string;
  readonly recipient: string;
  /** It waits for a mailbox of the webmail, not for a PDF. */
  readonly isMailbox?: true;
}

/** A mail that the gateway itself writes about this one. */
export interface OutgoingNotice {
  /** Tells the notices of one mail apart; the same on a second run. */
  readonly key: string;
  /** `notice` never leads to a report; `mail` is reported on to its sender. */
  readonly kind: 'notice' | 'mail';
  /** Envelope sender; null for notices. */
  readonly sender: string | null;
  readonly to: string;
  readonly zone: Zone;
  readonly pieces: readonly Uint8Array[];
  /** Rules ask for it. */
  readonly tells?: readonly RuleNotice[];
}

export interface ProtectedMail extends PlannedMail {
  readonly outgoing: readonly OutgoingMail[];
  readonly returned: readonly ReturnedRecipient[];
  readonly held: readonly HeldRecipient[];
  /** Of reports to the sender; absent: not one of ours. */
  readonly senderLanguage?: Language | undefined;
  /** In the words of the sender's mail domain; absent: built in. */
  readonly senderNotices?: NoticeTemplate | undefined;
  /** Not null: reports to the sender do not name recipients that he did not write to. */
  readonly stranger: ExternalSender | null;
  readonly notices: readonly OutgoingNotice[];
  /** Mail domain → organisation; absent: there is one organisation only. */
  readonly domainOwners?: Readonly<Record<string, string>>;
  /** Absent: no mail server in a cloud has to do with it. */
  readonly cloud?: CloudRouting | undefined;
}

/**
 * Who gets what there is to tell about a mail, and whose PDF passwords it goes under.
 * The author where it is one of ours, who may have no envelope sender, or one that is a program's; null: nobody.
 */
export function responsibleSender({
  header,
  facts,
}: Pick<ClassifiedMail, 'header' | 'facts'>): string | null {
  return facts.author ?? header.envelope.sender;
}
