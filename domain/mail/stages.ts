/**
 * The type of a message at each pipeline stage. Each stage takes the type that the previous one returns, so skipping a stage
 * does not compile. The verdict is part of the type from `open` (decryption and verification) onwards.
 */

import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { EnvelopeRecipient, RuleNotice, SpoolHeader, Zone } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import type { CloudRouting } from '#domain/mail/cloud/cloud-routes.ts';
import type { NoticeTemplate } from '#domain/partners/notices/notice-template.ts';
import type { MailFacts, Method, RecipientFacts } from '#domain/policy/facts.ts';
import type { AuthenticationResults } from '#domain/policy/mail-authentication.ts';
import type { Floor } from '#domain/policy/planning/floor.ts';
import type { Copy, RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { QuestionWait } from '#domain/policy/questions.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { ExternalSender } from './author.ts';
import type { AutomaticMessage } from './automatic-message.ts';
import type { SubjectMarkers } from './headers/subject-markers.ts';
import type { Conversions } from './status/conversions.ts';
import type { Verdict } from './structure/verdict.ts';

export interface ReceivedMessage {
  readonly header: SpoolHeader;
  readonly octets: Octets;
}

export interface ParsedMail extends ReceivedMessage {
  readonly entity: MimeEntity;
}

export interface ClassifiedMail extends ParsedMail {
  readonly facts: MailFacts;
  /** Set for a bounce, read receipt or automatic reply from inside. */
  readonly automatic?: AutomaticMessage;
  /** The lower-case words in braces, which are commands if a rule set defines them. */
  readonly wordsGiven: readonly string[];
  /** The canonical From address; null if there is none or more than one. */
  readonly from: string | null;
  /** Keyed by envelope recipient address. */
  readonly recipientFacts: ReadonlyMap<string, RecipientFacts>;
  /** The `addressKey` of each recipient in To or Cc. All others are Bcc recipients. */
  readonly visibleRecipients: ReadonlySet<string>;
  /** The authentication results for an incoming message, before any processing. Null if no checks were run. */
  readonly authResults?: AuthenticationResults | null;
}

/** The message as a subset of its recipients gets it: decrypted with their keys, or as received. */
export interface MessageVersion extends Conversions {
  readonly octets: Octets;
  readonly entity: MimeEntity;
  readonly verdict: Verdict;
  /** The gateway decrypted or unwrapped the message. */
  readonly isUnwrapped: boolean;
  /** The names (one word each) of the key files that were imported and removed from the message. */
  readonly removedKeyFiles?: readonly string[];
  /** Any remaining `winmail.dat` has already been unpacked, and is kept only for content that has no MIME equivalent. */
  readonly isWinmailUnpacked?: boolean;
  /** For the trace: what else was changed, or deliberately left unchanged. */
  readonly notes?: readonly Reason[];
  /** The protection also covers the header, so From, To and Subject are as the signer wrote them. */
  readonly coversHeader?: boolean;
  /** The subject was only inside the encryption, so it must stay hidden if the message is encrypted again. */
  readonly hidesSubject?: boolean;
  /** What was added in transit to the outer subject, which the protected one has replaced. */
  readonly subjectMarkers?: SubjectMarkers;
}

export interface DecryptedMail extends ClassifiedMail {
  /** By recipient; recipients with the same plaintext share one. */
  readonly versions: ReadonlyMap<string, MessageVersion>;
  /** By recipient: the IDs of their certificates and keys that the message was encrypted to when it arrived. */
  readonly arrivalKeys?: ReadonlyMap<string, readonly string[]>;
}

export interface PlannedMail extends DecryptedMail {
  /** Identifies the visible external recipients, if the sender has confirmed them. */
  readonly visibleListDigest?: string | undefined;
  readonly plans: readonly RecipientPlan[];
  /** By recipient, as decided. Later steps may edit the plans, but no copy leaves with less than this. */
  readonly floors: ReadonlyMap<string, Floor>;
  /** The subject without its commands, by which a recall names the message. */
  readonly plainSubject?: string;
}

/** One message to be queued. `chunks` can be iterated only once. */
export interface OutgoingMail {
  /** Stable across repeated runs on the same received message. */
  readonly index: number;
  /** The position, in the plans of `originalRecipients`, of the copy that it carries out. */
  readonly pass: number;
  /** The message before it was signed or encrypted. */
  readonly version: MessageVersion;
  readonly recipients: readonly EnvelopeRecipient[];
  /** The recipients of the received message that this copy is for. */
  readonly originalRecipients: readonly string[];
  /** An additional copy besides the recipients' own: a delivery failure alerts an administrator, not the sender. */
  readonly isExtraCopy?: true;
  readonly copy: Copy;
  readonly zone: 'inside' | 'outside';
  readonly sevenBit: boolean;
  readonly chunks: Iterable<Uint8Array>;
  /** The IDs of the certificates or OpenPGP keys that it is encrypted to. */
  readonly encryptedTo?: readonly string[];
  /** Those of `encryptedTo` that serve each key owner (`keyOwner`). */
  readonly keysByOwner?: ReadonlyMap<string, readonly string[]>;
  /** The sealed evidence for the proofs of delivery to these addresses. */
  readonly proof?: { readonly evidence: string; readonly recipients: readonly string[] };
  /** Set if the message goes to a webmail mailbox. `chunks` can then be iterated repeatedly. */
  readonly mailbox?: MailboxCopy;
  /** This message announces the mailbox copy with this index, and is sent once a server has stored that copy. */
  readonly mailboxCopyIndex?: number;
  /** For the trace: how the result differs from what was requested. */
  readonly note?: Reason;
}

/** The data that a webmail message needs in addition to its encrypted content. */
export interface MailboxCopy {
  /** Every one of these servers receives the message. */
  readonly servers: readonly string[];
  readonly delivery: object;
  readonly headerBytes: number;
  /** The notification sent to the mailbox owner once the first server has the message, or null to send none now. */
  readonly notification: OutgoingNotice | null;
}

/** A recipient whose copy is bounced. */
export interface BouncedRecipient {
  readonly recipient: EnvelopeRecipient;
  readonly failure: FailureName;
  readonly text: string;
  /** Follows the text, if the content of the message or a doubtful recipient caused the bounce. */
  readonly explanation?: Readonly<Record<Language, string>>;
}

export interface QuarantinedRecipient {
  readonly recipient: EnvelopeRecipient;
  readonly reason: string;
  /** The methods that would release the message once available. If empty, it must be released manually. */
  readonly waitsFor: readonly Method[];
  /** The rule whose `hold` action quarantined the message. */
  readonly rule?: string;
  /** Set for a PDF that is released automatically once its password is available. */
  readonly pdfWait?: PdfWait;
  /** Set if it waits for its sender's answer. */
  readonly questionWait?: QuestionWait;
  /** The previous gateway's decision no longer applies. An operator may have released the message past a rule. */
  readonly decideAgain?: { readonly pastRule?: string };
}

/**
 * What a PDF is waiting for: the recipient to choose a password, the event log to commit one, or the messenger (such as an SMS
 * gateway) to deliver one.
 */
export interface PdfWait {
  /** The reason for waiting. */
  readonly why: 'registration' | 'quorum' | 'messenger';
  /** The sender of the message, not the sender that the password is stored under. */
  readonly sender: string;
  readonly recipient: string;
  /** The message is waiting for a webmail mailbox rather than a PDF password. */
  readonly isMailbox?: true;
}

/** A password or notification that was sent for an earlier message, and that the recipient needs for this one too. */
export interface EarlierNotice {
  readonly purpose: 'password' | 'notification';
  /** The spool id of the earlier message. */
  readonly message: string;
}

/** A message that the gateway generates about this one. */
export interface OutgoingNotice {
  /** Distinguishes the notices of one message. Stable across repeated runs. */
  readonly key: string;
  /** A `notice` never causes a delivery report; for a `mail`, reports go to its sender. */
  readonly kind: 'notice' | 'mail';
  /** Envelope sender; null for notices. */
  readonly sender: string | null;
  readonly to: string;
  readonly zone: Zone;
  readonly chunks: readonly Uint8Array[];
  /** A delivery report quotes the sender's own message instead of this one, which the sender has never seen. */
  readonly reportQuotesOriginal?: true;
  /** It is the email of the rule's method, which `send.tlsFallbackIgnoresPolicy` covers. An invitation is not. */
  readonly replacesMessage?: true;
  /** The recipients who cannot open the message without a password in this notice. */
  readonly passwordRecipients?: readonly string[];
  /** It has no password or other news, so it is not kept if it cannot be delivered. */
  readonly isDispensable?: true;
  /** It holds nothing that is for its recipient alone, so a leaver's successor gets it. */
  readonly forwarding?: 'successor';
  /** The rule notices that this message fulfils. */
  readonly ruleNotices?: readonly RuleNotice[];
}

/** A planned message with what its queue entries need to know about its sender and the organisations. */
export interface AddressedMail extends PlannedMail {
  /** The language of reports to the sender. Absent if the sender is external. */
  readonly senderLanguage?: Language | undefined;
  /** The custom texts of the sender's mail domain. If absent, the built-in ones are used. */
  readonly senderNotices?: NoticeTemplate | undefined;
  /** Set if the sender is external. Reports then name only the recipients that the sender wrote to. */
  readonly externalSender: ExternalSender | null;
  /** The sending organisation's mail domains that contain From. Set only for a message from inside without an author. */
  readonly fromDomains?: readonly string[] | undefined;
  /** The organisation of each mail domain. Absent if there is only one organisation. */
  readonly domainOwners?: Readonly<Record<string, string>>;
  /** Absent if no cloud mail server is involved. */
  readonly cloud?: CloudRouting | undefined;
}

export interface ProtectedMail extends AddressedMail {
  readonly outgoing: readonly OutgoingMail[];
  readonly bounced: readonly BouncedRecipient[];
  readonly quarantined: readonly QuarantinedRecipient[];
  readonly notices: readonly OutgoingNotice[];
  /** By recipient. */
  readonly earlierNotices?: ReadonlyMap<string, readonly EarlierNotice[]>;
}

/**
 * The address that receives notices about a message and whose PDF passwords apply. This is the author if internal,
 * because the envelope sender may be missing or belong to an application. Null if there is none.
 */
export function responsibleSender({
  header,
  facts,
}: Pick<ClassifiedMail, 'header' | 'facts'>): string | null {
  return facts.author ?? header.envelope.sender;
}
