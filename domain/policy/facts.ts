/**
 * What a rule may ask about a mail and about one of its recipients, taken from one snapshot at one log position.
 */

import type { Zone } from '#domain/formats/smtp/envelope.ts';
import type { MailForm } from '#domain/pki/partners/partner.ts';
import type { CheckResults } from './mail-authentication.ts';
import type { Reason } from './reasons.ts';

export type Direction = 'outgoing' | 'incoming' | 'internal' | 'relay';
/** What a signature is made with. */
export type SignMethod = 'smime' | 'openpgp';
export type Method = SignMethod | 'pdf' | 'webmail';

export const isSignMethod = (method: Method): method is SignMethod =>
  method === 'smime' || method === 'openpgp';

/** Of webmail: absent where there is no webmail server. */
type PerMethod<T> = Readonly<Record<SignMethod | 'pdf', T>> & { readonly webmail?: T };

/** Of Microsoft 365. */
export interface SensitivityLabel {
  /** Lower case. */
  readonly guid: string;
  /** Unique in its organisation, and not always what people see; empty: the mail does not say it. */
  readonly name: string;
}

/** What the directory of people says of somebody (node/mail/protect/directory/user-directory.ts). */
export interface PersonFacts {
  /** `department` → its values; the names are those of domain/users/attribute-names.ts. */
  readonly attributes: Readonly<Record<string, readonly string[]>>;
  /** With the groups that these are in. */
  readonly groups: readonly string[];
  /** Absent: nobody knows more. */
  readonly unknown?: UnknownPerson;
}

/** A directory that has to be asked has not said, or not lately, what it knows of somebody. */
export interface UnknownPerson {
  /** Whom it has to be asked about: of a sender there may be two. */
  readonly addresses: readonly string[];
  /** `not-asked`: no rule needed it yet. `silent`: it gives no answer. */
  readonly because: 'not-asked' | 'silent';
  /** By its name here. */
  readonly directory: string;
  /** What is known besides may not be so any more. */
  readonly isOld?: true;
  /** `strictest`: a mail whose rule depends on it goes by the rule that protects most. */
  readonly otherwise: 'hold' | 'strictest';
  /** So long a mail waits for an answer first. */
  readonly waitMs: number;
}

/** Who is in no directory. */
export const UNLISTED: PersonFacts = { attributes: {}, groups: [] };

export interface AttachmentFacts {
  readonly name: string;
  /** Empty if the encoding carries no media type, as with uuencode. */
  readonly type: string;
  /** Outlook's `winmail.dat`: what is in it stands beside it. */
  readonly isPackage?: boolean;
  /** Not counted: it is in an attached message, or another name of the attachment before it. */
  readonly isInside?: boolean;
  /** A wrapper that cannot be inspected: it may hold any files, or none. */
  readonly isOpaque?: boolean;
}

/** Answers about the mail; `header` returns the decoded values of a field, in order. */
export interface MailFacts {
  readonly zone: Zone;
  readonly listener: string;
  readonly peerTls: boolean;
  /** The device that brought it and proved itself; absent: none. */
  readonly submittedBy?: string;
  /** When the gateway took it: a decision is the same whenever it is made. */
  readonly receivedAtMs: number;
  /** Envelope sender; null for the null reverse-path. */
  readonly sender: string | null;
  /** Whose mail it is, of ours: who signs it. Null: nobody's of ours; `whyNotOurs` says why (domain/mail/author.ts). */
  readonly author: string | null;
  readonly whyNotOurs: Reason;
  /** A report of a mail system, not a reply or a receipt that has no envelope sender either. */
  readonly isBounce: boolean;
  readonly senderIsOurs: boolean;
  readonly senderEnrolled: boolean;
  /** Of the envelope sender and of the author together; absent: nobody knows them. */
  readonly senderPerson?: PersonFacts;
  readonly subject: string;
  readonly sizeBytes: number;
  readonly attachments: readonly AttachmentFacts[];
  /** Of those files together that can travel apart from the mail; absent: there are none. */
  readonly filesBytes?: number;
  readonly priority: 'high' | 'normal' | 'low';
  readonly sensitivity: 'personal' | 'private' | 'company-confidential' | null;
  readonly labels: readonly SensitivityLabel[];
  readonly isEncrypted: boolean;
  readonly isSigned: boolean;
  /** The whole message is a meeting request, a reply to one or a cancellation. */
  readonly isCalendar: boolean;
  /** The sender's client made it a PGP/MIME message, or encrypted its whole text with inline PGP. */
  readonly isOpenPgpMessage?: true;
  /** Absent: nothing was checked. */
  readonly authentication?: CheckResults;
  /** Signed, encrypted or compressed by its author as a whole, in any form: nothing can be added to it. */
  readonly isSealed: boolean;
  /** Commands of the rule book that the subject gives and the sender may give. */
  readonly commands: ReadonlySet<string>;
  header(name: string): readonly string[];
}

export interface ClientFacts {
  readonly possible: Readonly<Record<SignMethod, boolean>>;
  readonly impossibleBecause: Readonly<Record<SignMethod, Reason>>;
}

/** Who reads the mail of an absent colleague. */
export interface DelegateFacts
  extends Pick<RecipientFacts, 'possible' | 'impossibleBecause' | 'client' | 'failedLookups'> {
  readonly address: string;
  /** Also what its sender marked as personal or private. */
  readonly withPrivate: boolean;
  /** The mail is for the deputy, too. */
  readonly isAddressed: boolean;
}

/** A key server, directory or CA could not be asked, so a usable key may exist although none is known. */
export interface FailedLookup {
  readonly failure: 'key-lookup-failed' | 'revocation-unknown';
  /** The methods that a successful lookup might have made possible. */
  readonly methods: readonly SignMethod[];
  /** The server and its error, for the trace. */
  readonly why: string;
  /** The administrator allows the rules to send the message unencrypted once it has waited. */
  readonly allowsUnencrypted?: true;
}

export interface RecipientFacts {
  readonly address: string;
  /** The address is in a mail domain of ours: of the organisation whose rules decide. */
  readonly isOurs: boolean;
  readonly enrolled: boolean;
  /** Whose rules decide about this recipient, where several organisations share the gateway. */
  readonly organisation?: string;
  /** The sender is of another of these organisations: `senderIsOurs` and `senderEnrolled` do not hold for this recipient. */
  readonly senderIsOther?: boolean;
  /** Absent: nobody knows the recipient. */
  readonly person?: PersonFacts;
  /** Another organisation has the address: the mail comes in again, and what the gateway encrypts, it opens. */
  readonly comesBack?: boolean;
  /**
   * A usable certificate or key for encryption is known; `pdf`, `webmail`: a PDF can be made, a mailbox filled, perhaps with a new
   * password.
   */
  readonly possible: PerMethod<boolean>;
  /** Why a method is not possible, for the trace; empty when it is. */
  readonly impossibleBecause: PerMethod<Reason>;
  /** What the recipient's own mail program opens, the gateway having no private key for it; absent: nothing was asked. */
  readonly client?: ClientFacts;
  /** What of the mail reaches the recipient encrypted by somebody else: as it came, and opened with our keys. Absent: not known. */
  readonly closed?: { readonly asItCame: boolean; readonly opened: boolean };
  /** The message is from outside and only a part of it is encrypted, which exempts it from nothing. */
  readonly isPartlyEncrypted?: true;
  /** Away now, with a deputy; `alone`: only the deputy gets the mail. Absent: is there. */
  readonly absent?: { readonly readers: readonly DelegateFacts[]; readonly alone: boolean };
  /** Marked as personal or private where only the opened mail says it. */
  readonly isPrivate?: boolean;
  /** The pair of sender and recipient has a PDF password already. */
  readonly hasPdfPassword: boolean;
  /** Absent: no. */
  readonly hasWebmailAccount?: boolean;
  /** What key servers said of the recipient, for the trace; absent: none was asked. */
  readonly keySearch?: Reason;
  /** Absent: no lookup failed. */
  readonly failedLookups?: readonly FailedLookup[];
  /** An operator chose it for this partner; absent: the rules decide alone. */
  readonly form?: MailForm | undefined;
  /** The partner's profile, when it allows nothing but S/MIME in its own algorithms. */
  readonly exactProfile?: string | undefined;
}

/** `relay` = from outside to outside: never ours to pass on. */
export function directionOf(zone: Zone, recipientIsOurs: boolean): Direction {
  if (zone === 'inside') return recipientIsOurs ? 'internal' : 'outgoing';
  return recipientIsOurs ? 'incoming' : 'relay';
}

/** What rules can ask the directory of people: the names and values that somebody in it has. */
export interface DirectoryNames {
  /** Groups with at least one person, nested ones too. */
  readonly groups: readonly string[];
  /** Name of the attribute → all its values. */
  readonly attributes: Readonly<Record<string, readonly string[]>>;
}
