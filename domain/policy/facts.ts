/**
 * The facts that rules can test about a message and its recipients, all taken from one snapshot at one
 * log position. Decision records store them (decision-record.ts), so their field names must not change.
 */

import type { Zone } from '#domain/formats/smtp/envelope.ts';
import type { MessageFormat } from '#domain/pki/partners/partner.ts';
import type { ContentFacts } from './content-facts.ts';
import type { FirstDecision } from './first-decision.ts';
import type { CheckResults } from './mail-authentication.ts';
import type { CorrespondentFacts, QuestionFacts } from './questions.ts';
import type { Reason } from './reasons.ts';
import type { ScanResult } from './scan-result.ts';

export type Direction = 'outgoing' | 'incoming' | 'internal' | 'relay';
export type SignMethod = 'smime' | 'openpgp';
export type Method = SignMethod | 'tls' | 'pdf' | 'webmail';

/** Refines the order of protection (protection-order.ts), in which all but `tls` rank equally. */
export const METHOD_STRENGTH: Readonly<Record<Method, number>> = {
  smime: 4,
  openpgp: 4,
  webmail: 3,
  pdf: 2,
  tls: 1,
};

export const isSignMethod = (method: Method): method is SignMethod =>
  method === 'smime' || method === 'openpgp';

/** `webmail` is absent if there is no webmail server. */
type PerMethod<T> = Readonly<Record<SignMethod | 'pdf', T>> & { readonly webmail?: T };

/** A Microsoft 365 sensitivity label. */
export interface SensitivityLabel {
  /** Lower case. */
  readonly guid: string;
  /** Unique within its organisation, but not always the display name. Empty if the message does not include it. */
  readonly name: string;
}

/** A user's directory data (node/mail/directory/user-directory.ts). */
export interface UserFacts {
  /** Values by attribute name, such as `department`. The names are those of domain/users/attribute-names.ts. */
  readonly attributes: Readonly<Record<string, readonly string[]>>;
  /** Includes the groups that contain these groups. */
  readonly groups: readonly string[];
  /** Absent if the data is complete. */
  readonly unknown?: PendingDirectoryLookup;
}

/** Describes a directory lookup whose result is missing or out of date. */
export interface PendingDirectoryLookup {
  /** The addresses to look up. There may be two for a sender. */
  readonly addresses: readonly string[];
  /** `not-asked`: no rule has needed the lookup yet. `silent`: the directory does not respond. */
  readonly because: 'not-asked' | 'silent';
  /** The directory's configured name. */
  readonly directory: string;
  /** The data that is available may be stale. */
  readonly isOld?: true;
  /** `strictest`: if the choice of rule depends on the missing data, the most protective rule applies. */
  readonly otherwise: 'hold' | 'strictest';
  /** How long a message first waits for the directory to respond. */
  readonly waitMs: number;
}

/** The facts for an address that is in no directory. */
export const UNLISTED: UserFacts = { attributes: {}, groups: [] };

export interface AttachmentFacts {
  readonly name: string;
  /** Empty if the encoding carries no media type, as with uuencode. */
  readonly type: string;
  /** Outlook's `winmail.dat`. The files it contains are listed separately. */
  readonly isPackage?: boolean;
  /** Not counted, because it is inside an attached message or is another name of the previous attachment. */
  readonly isInside?: boolean;
  /** A wrapper that cannot be inspected: it may hold any files, or none. */
  readonly isOpaque?: boolean;
}

/** An attachment whose content has been examined. */
export interface DetectedFile extends Pick<AttachmentFacts, 'name' | 'type'> {
  /** The media type by content. Empty for content that could not be examined, and may hold any files. */
  readonly detectedType: string;
}

/** The signing modes (plan.ts) that lead to a publicly trusted certificate. `author` is the default mode. */
export type PublicSigners = readonly ('author' | 'domain' | 'domain-if-needed')[];

/** Whose keys sign as a shared address or alias, by method. A certificate of the author's may name that address too. */
export interface FromSigners extends Readonly<Partial<Record<SignMethod, string>>> {
  readonly publicSigners: PublicSigners;
}

/** What the header field of the Encrypt button or of the preview demands (domain/mail/encrypt-header.ts). */
export interface EncryptionDemand {
  /** It also counts as the subject command `secure`. */
  readonly isCommand: boolean;
  /** The address keys of the recipients who may get the message unencrypted. */
  readonly exceptions: ReadonlySet<string>;
  /** The address keys of the recipients whom the mail server has added, as Postfix does for `always_bcc`. */
  readonly addedByServer: ReadonlySet<string>;
}

/** Facts about the message. `header` returns the decoded values of a field, in order. */
export interface MailFacts {
  readonly zone: Zone;
  readonly listener: string;
  readonly peerTls: boolean;
  /** The authenticated device that submitted the message, if any. */
  readonly submittedBy?: string;
  /** When the gateway accepted the message. Rules use this time, so a decision does not depend on when it is made. */
  readonly receivedAtMs: number;
  /** Envelope sender; null for the null reverse-path. */
  readonly sender: string | null;
  /** The internal user who is responsible for the message. If null, `whyNotOurs` gives the reason (domain/mail/author.ts). */
  readonly author: string | null;
  /** Why the message has no internal author; empty if it has one. */
  readonly whyNotOurs: Reason;
  /** The author has no seat, and so has no keys at the gateway and cannot get any. */
  readonly authorLacksSeat?: true;
  /** The From address, if it is not the author's. Only `fromSigners` or the domain may then sign. */
  readonly mismatchedFrom?: string;
  /** Absent unless the author may sign as `mismatchedFrom`. */
  readonly fromSigners?: FromSigners;
  /** A mail system's delivery report, as opposed to an automatic reply or a receipt, which also have no envelope sender. */
  readonly isBounce: boolean;
  /** From inside: its header says that a program replied to, or forwarded, another message. */
  readonly isAutomaticResponse?: true;
  /** From inside: it is the email with a proof of delivery, or replies to or forwards one. */
  readonly refersToProof?: true;
  /**
   * From inside: what kind of automatic message it is (domain/mail/automatic-message.ts). `absence` is a reply that only
   * says that its author is away. `report` is a mail system's bounce in a format of its own. `unrecognised` is any
   * other message with the null sender.
   */
  readonly automatic?: 'bounce' | 'report' | 'receipt' | 'absence' | 'reply' | 'unrecognised';
  /** Absent if no signing mode leads to a publicly trusted certificate. */
  readonly publicSigners?: PublicSigners;
  /** The sender is in one of the gateway's mail domains. */
  readonly senderIsOurs: boolean;
  readonly senderEnrolled: boolean;
  /** The combined directory data of the envelope sender and the author; absent if neither is listed. */
  readonly senderPerson?: UserFacts;
  readonly subject: string;
  readonly sizeBytes: number;
  /** From inside: the number of addresses in To and Cc that are outside the sender's organisation, if there are several. */
  readonly visibleExternalCount?: number;
  readonly attachments: readonly AttachmentFacts[];
  /** Absent unless a rule needs it (detected-types.ts). For a message that is only described, the declared types stand in. */
  readonly detectedFiles?: readonly DetectedFile[];
  /** The total size of the attachments that could be replaced with a link; absent if there are none. */
  readonly filesBytes?: number;
  readonly priority: 'high' | 'normal' | 'low';
  readonly sensitivity: 'personal' | 'private' | 'company-confidential' | null;
  readonly labels: readonly SensitivityLabel[];
  readonly isEncrypted: boolean;
  readonly isSigned: boolean;
  /** How the sender's client signed the whole message. Only for a message from inside. */
  readonly clientSignature?: 'smime' | 'openpgp' | 'inline-pgp';
  /** The whole message is a meeting request, a reply to one or a cancellation. */
  readonly isCalendar: boolean;
  /** The sender's client made it a PGP/MIME message, or encrypted its whole text with inline PGP. */
  readonly isOpenPgpMessage?: true;
  /** From inside, and in the thread of a message from the contact page or an upload link. */
  readonly isVisitorReply?: true;
  /** From inside, and in any other protected conversation. `portal`: it includes a message written on one of our pages. */
  readonly conversation?: 'encrypted' | 'portal' | undefined;
  /** An earlier message of that conversation had its subject hidden. */
  readonly wasSubjectHidden?: true;
  /** From inside, and its subject contains one that the gateway was required to hide. */
  readonly repeatsHiddenSubject?: true;
  /** Absent if no checks were run. */
  readonly authentication?: CheckResults;
  /** The author signed, encrypted or compressed the whole message, in any format, so nothing can be added to it. */
  readonly isSealed: boolean;
  /** The rule set's commands that appear in the subject and that the sender is allowed to use. */
  readonly commands: ReadonlySet<string>;
  /**
   * The commands that were inferred from a misspelling or another product's keyword. Such words are not removed from
   * incoming mail.
   */
  readonly inferredCommands?: readonly string[] | undefined;
  /** Only for a message from inside. */
  readonly encryptionDemand?: EncryptionDemand;
  /** Set when replaying a decision of release 0.3.0 or earlier, which did not combine rules (combine-rules.ts). */
  readonly isFirstMatchOnly?: boolean;
  header(name: string): readonly string[];
}

export interface ClientFacts {
  readonly possible: Readonly<Record<SignMethod, boolean>>;
  readonly impossibleBecause: Readonly<Record<SignMethod, Reason>>;
}

/** A delegate who reads the mail of an absent user. */
export interface DelegateFacts
  extends Pick<RecipientFacts, 'possible' | 'impossibleBecause' | 'client' | 'failedLookups'> {
  readonly address: string;
  /** The delegate also receives messages marked as personal or private. */
  readonly withPrivate: boolean;
  /** The delegate is also a recipient of the message. */
  readonly isAddressed: boolean;
  /** The delegate is away too, and gets a copy only if none of the later delegates does. */
  readonly passesOn?: true;
  /** Not a delegate, but the recipient's own address after a name change. */
  readonly isSameUser?: true;
}

/** A key server, directory or CA could not be queried, so a usable key may exist although none is known. */
export interface FailedLookup {
  readonly failure: 'key-lookup-failed' | 'revocation-unknown' | 'tls-lookup-failed';
  /** The methods that a successful lookup might have made possible. */
  readonly methods: readonly SignMethod[];
  /** The server and its error, for the trace. */
  readonly why: string;
  /** The recipient is known to use a key, so the message is never sent unencrypted. */
  readonly isKeyKnown?: true;
  /** The administrator allows the rules to send the message unencrypted once it has waited. */
  readonly allowsUnencrypted?: true;
}

/** Why no SMS can be sent. `directory-pending`: a directory may have the number, but has not responded. */
export type SmsUnavailableReason = 'no-provider' | 'no-number' | 'country-not-allowed' | 'directory-pending';

/** How a mail server must be authenticated. `listed`: by its certificate, on a route that an operator has approved. */
export type VerifiedTlsLevel = 'dane' | 'mta-sts' | 'listed';

export interface TlsFacts {
  /** Null if the `tls` method is not possible. */
  readonly level: VerifiedTlsLevel | null;
  /** Why it is not possible; empty if it is. */
  readonly cause: Reason;
  /** The named routes that an operator has approved for the method. Absent if the domain is excluded. */
  readonly routes?: readonly string[];
}

/** The size limit of a recipient's next hop. */
export interface SizeLimit {
  readonly bytesMax: number;
  /** The named route that it belongs to. Absent for the recipient's usual one. */
  readonly route?: string | undefined;
  /** A PDF also carries the original message, and is that much larger. */
  readonly pdfAttachesOriginal: boolean;
}

/** What does not fit within that limit, and why. */
export interface Oversize {
  /** The message with its attachments. */
  readonly files: Reason;
  readonly methods: Readonly<Partial<Record<Method, Reason>>>;
}

export interface RecipientFacts {
  readonly address: string;
  /** The address is in a mail domain of the organisation whose rules apply. */
  readonly isOurs: boolean;
  readonly enrolled: boolean;
  /** The organisation whose rules apply to this recipient, if several share the gateway. */
  readonly organisation?: string;
  /**
   * The sender belongs to another organisation on this gateway, so `senderIsOurs` and `senderEnrolled` do not apply to
   * this recipient.
   */
  readonly senderIsOther?: boolean;
  /** Replaces the message's `senderPerson`, which is that of another recipient's organisation. */
  readonly senderPerson?: UserFacts;
  /** The recipient's directory data. Absent if the recipient is in no directory. */
  readonly person?: UserFacts;
  /**
   * The address belongs to another organisation on this gateway. The message will re-enter the gateway, which decrypts
   * what it encrypted.
   */
  readonly comesBack?: boolean;
  /**
   * Whether a usable encryption certificate or key is known. For `pdf` and `webmail`: whether a PDF can be created or a
   * mailbox used, possibly with a new password.
   */
  readonly possible: PerMethod<boolean>;
  /** Why a method is not possible, for the trace; empty if it is possible. */
  readonly impossibleBecause: PerMethod<Reason>;
  /**
   * The keys that only the recipient's mail client can decrypt with, because the gateway has no private key for them.
   * Absent if not looked up.
   */
  readonly client?: ClientFacts;
  /**
   * Whether the message is still encrypted by a third party, as received (`asItCame`) and after decryption with the
   * gateway's keys (`opened`). Absent if unknown.
   */
  readonly closed?: { readonly asItCame: boolean; readonly opened: boolean };
  /** The message is from outside and only a part of it is encrypted, which exempts it from nothing. */
  readonly isPartlyEncrypted?: true;
  /** Set while the recipient is away and has delegates. With `alone`, only the delegates receive the message. */
  readonly absent?: { readonly readers: readonly DelegateFacts[]; readonly alone: boolean };
  /** The message is marked as personal or private inside its encrypted content. */
  readonly isPrivate?: boolean;
  /** The content findings in this recipient's version of the message. Absent if no rule needed it. */
  readonly content?: ContentFacts;
  /** The recipient's organisation has received the same body unencrypted from outside. Absent unless a rule needs it. */
  readonly isUnchangedRedirect?: true;
  /** The files in this recipient's version of an encrypted message. Absent unless a rule needs them. */
  readonly detectedFiles?: readonly DetectedFile[];
  /** The content findings for draft rules. Only the test of a draft reads it. */
  readonly draftContent?: ContentFacts;
  /** The virus scan result for this recipient's version. Absent if it was not scanned. */
  readonly scan?: ScanResult;
  /** A PDF password already exists for this sender and recipient. */
  readonly hasPdfPassword: boolean;
  /** Absent means false. */
  readonly hasWebmailAccount?: boolean;
  /** Whether the recipient can be sent an SMS. Absent if there is no SMS provider. */
  readonly sms?: 'possible' | SmsUnavailableReason;
  /** The results of key server lookups, for the trace; absent if none was queried. */
  readonly keySearch?: Reason;
  readonly failedLookups?: readonly FailedLookup[];
  /** Looked up only if the choice of method depends on it. */
  readonly tls?: TlsFacts | undefined;
  /** Looked up only for a message that may exceed it. */
  readonly sizeLimit?: SizeLimit;
  /** Set only by the planner, while it looks for a copy that fits (plan-size.ts). */
  readonly oversize?: Oversize;
  /** The message has come back from the queue because verified TLS failed, with this error. */
  readonly tlsFailure?: string;
  /** After such a TLS failure, the message was quarantined for lack of another method, and has now been released. */
  readonly retriesTls?: true;
  /** For an external recipient of a message from inside. Absent unless a rule needs it, and while the history is unavailable. */
  readonly correspondent?: CorrespondentFacts;
  /** Absent unless the sender may be asked about this recipient, or may have been. */
  readonly question?: QuestionFacts;
  /** Set if the message is being decided again. */
  readonly firstDecision?: FirstDecision;
  /** The message was taken over from a gateway with release 0.3.0, which had bound it to verified TLS. */
  readonly wasBoundToTls?: true;
  /** The only known keys are discovered domain keys, so a personal key is still worth looking up. */
  readonly hasOnlyDomainKey?: true;
  /** The recipient has a key, but discovery may supply another kind if the rule does not allow this one. */
  readonly mayUseDomainKey?: true;
  /** The message format that an operator chose for this partner. If absent, only the rules decide. */
  readonly form?: MessageFormat | undefined;
  /** The partner's profile, if it allows only S/MIME with specific algorithms. */
  readonly exactProfile?: string | undefined;
}

/** `relay` is mail from outside to outside, which the gateway never delivers. */
export function getDirection(zone: Zone, recipientIsOurs: boolean): Direction {
  if (zone === 'inside') return recipientIsOurs ? 'internal' : 'outgoing';
  return recipientIsOurs ? 'incoming' : 'relay';
}

/** The group names and attribute values that exist in the user directory. */
export interface DirectoryNames {
  /** Groups with at least one member, including nested groups. */
  readonly groups: readonly string[];
  /** All values, by attribute name. */
  readonly attributes: Readonly<Record<string, readonly string[]>>;
}
