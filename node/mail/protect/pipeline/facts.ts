/**
 * What a mail asks of the main thread of `protect`: facts of one snapshot at one log position, and the few things
 * that need the log. Types of both sides; the worker's side is `worker.ts`, the main thread's is `answer.ts`.
 */
import { withAddress } from '#domain/formats/address/with-address.ts';
import type { CloudOrigin, Zone } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { Author, AuthorClaim, Stranger } from '#domain/mail/author.ts';
import type { ClientKeys } from '#domain/mail/classify.ts';
import type { CloudWays } from '#domain/mail/cloud/cloud-ways.ts';
import type { SignatureProblem, SignerIdentity } from '#domain/mail/verdict.ts';
import type { NoticeTemplate, NoticeTexts } from '#domain/partners/notices/notice-template.ts';
import type { PdfFacts } from '#domain/partners/pdf/pdf-facts.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import type { WebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import type { MailForm } from '#domain/pki/partners/partner.ts';
import type { FailedLookup, PersonFacts, SignMethod } from '#domain/policy/facts.ts';
import type { DomainSigns } from '#domain/policy/plan.ts';
import type { RuleBook } from '#domain/policy/rule-book.ts';
import type { Reader } from '#domain/users/deputy.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import type { MailSigning } from '#node/mail/dkim/signing-key.ts';
import type { SourceAnswer } from '#node/pki/key-search/answer.ts';
import type { Announced, FoundKeys, SentKey } from './brought-keys.ts';
import type { MailboxAnswer, MailboxQuestion } from './mailbox-question.ts';
import type { PdfPasswordAnswer, PdfPasswordQuestion } from './pdf-question.ts';
import type { TakeBackQuestion } from './take-back-question.ts';

/** Of an alert: told, told as the last one for now, or not told. */
export type AlertTurn =
  | { readonly kind: 'tell' | 'silent' }
  | { readonly kind: 'pause'; readonly count: number; readonly untilMs: number };

/** A certificate of ours and the key behind it. */
export interface OwnCertificate {
  readonly keyId: string;
  readonly certificate: Uint8Array;
  /** Issuers above it, without the root. */
  readonly chain: readonly Uint8Array[];
  /** Where answers are to be encrypted to, when that is another certificate (key separation). */
  readonly encryptionCertificate: Uint8Array | null;
}

export interface OwnOpenPgpKey {
  readonly keyId: string;
  readonly publicKey: Uint8Array;
  readonly fingerprint: string;
}

/** What one of our people may sign and open with. */
export interface SenderFacts {
  readonly address: string;
  readonly isOurs: boolean;
  readonly enrolled: boolean;
}

/** The rule book that decides, so that a decision can be repeated. */
export interface DecidingBook {
  /** For whom it decides; it may be the common book. */
  readonly organisation: string;
  /** Log position of its publication. */
  readonly position: string;
}

/** A rule book that a worker does not know yet. */
export interface SentRuleBook {
  /** The organisation that it belongs to; null: the common one. A newer one of the same owner replaces it. */
  readonly owner: string | null;
  readonly position: string;
  readonly book: RuleBook;
}

export interface RecipientKeys {
  readonly address: string;
  readonly ruleBook: DecidingBook;
  /** Of the status and of notices; a stranger's is not known. */
  readonly language: Language;
  /** Notices in the words of the recipient's mail domain; absent: built in. */
  readonly notices?: NoticeTexts | undefined;
  /** In a mail domain of the organisation whose rules decide. */
  readonly isOurs: boolean;
  readonly enrolled: boolean;
  /** The sender is of another organisation of this cluster: for this recipient a stranger. */
  readonly senderIsOther?: boolean;
  /** As the directory of people says. */
  readonly person: PersonFacts;
  /** Another organisation of this cluster has the address, and not the one whose rules decide. */
  readonly comesBack?: boolean;
  /** The certificate to encrypt to; already valid by path, time, usage and revocation. */
  readonly certificate: Uint8Array | null;
  readonly whyNoCertificate: string;
  /** Set if a certificate may be usable but could not be validated. */
  readonly failedLookup?: FailedLookup | undefined;
  /** What the recipient's program reads: announced, or chosen by an operator; null: nothing is known. */
  readonly capabilities: readonly AlgorithmIdentifier[] | null;
  /** Of mail to this partner, where an operator chose it. */
  readonly form?: MailForm | undefined;
  /** The profile that an operator chose, when nothing may leave in other algorithms. */
  readonly exactProfile?: string | undefined;
  readonly openPgpKey: Uint8Array | null;
  readonly whyNoOpenPgpKey: string;
  /** What the own mail program of one of ours opens; absent: not one of ours. */
  readonly client?: ClientKeys | undefined;
  /** Whose mail goes to a deputy now. */
  readonly absent?:
    | { readonly readers: readonly (RecipientKeys & Reader)[]; readonly alone: boolean }
    | undefined;
  /** What key servers said lately, each with its name; empty: none was asked. */
  readonly keySearch: string;
  /** Keys that may open mail for this recipient, retired ones too; never another's. */
  readonly decryptCertificates: readonly OwnCertificate[];
  readonly decryptOpenPgp: readonly OwnOpenPgpKey[];
  readonly pdf: PdfFacts;
  /** Absent: there is no webmail server. */
  readonly webmail?: WebmailFacts | undefined;
}

export interface FactsQuestion {
  /** MAIL FROM. */
  readonly sender: string | null;
  readonly claim: AuthorClaim;
  readonly zone: Zone;
  /** That took the mail; absent: none. */
  readonly listener?: string;
  readonly cloud?: CloudOrigin;
  readonly receivedAtMs: number;
  readonly recipients: readonly string[];
  /** Positions of the rule books that the worker has; they are not sent again. */
  readonly ruleBooks: readonly string[];
  /** Of the `domainOwners` that the worker has; it gets an empty list in their place. */
  readonly ownersEdition?: number | undefined;
}

export interface FactsAnswer {
  /** Head of the log these facts are of. */
  readonly position: string;
  /** Another one whenever an earlier verdict on a certificate may not count any more. */
  readonly knowledge: string;
  /** Whose settings for whole mails count, such as commands; each recipient has a `ruleBook` of its own. */
  readonly ruleBook: DecidingBook;
  readonly newRuleBooks: readonly SentRuleBook[];
  /** Mail domain → organisation; empty where there is one organisation only. */
  readonly domainOwners: Readonly<Record<string, string>>;
  /** Another one when `domainOwners` change; absent: there is one organisation only. */
  readonly ownersEdition?: number | undefined;
  /** Header fields that drafts of rules ask for, lower case: recorded, so that they can be tried on this mail. */
  readonly draftFields: readonly string[];
  readonly pdfPolicy: PdfPolicy;
  /** The word by which a sender has a webmail password set anew; absent: there is no webmail server. */
  readonly webmailReset?: string;
  readonly sender: SenderFacts | null;
  readonly author: Author;
  /** What the directory of people says of sender and author together. */
  readonly senderPerson: PersonFacts;
  /** Binary transferable public key, for the mail's header; null where the author has none. */
  readonly authorKey: Uint8Array | null;
  /** Of the author, else of the sender; only for ours. */
  readonly senderLanguage: Language | null;
  /** Notices in the words of that person's mail domain; absent: built in. */
  readonly senderNotices?: NoticeTemplate | undefined;
  /** The mail of somebody outside that one of ours passes on; null: it is not one. */
  readonly stranger: Stranger | null;
  /** Absent: no mail server in a cloud. */
  readonly cloud?: CloudWays | undefined;
  readonly recipients: readonly RecipientKeys[];
}

/** Keys to sign with, made at first need. */
export interface SigningKeys {
  readonly smime: OwnCertificate | null;
  /** For partners who read ML-DSA and ML-KEM; absent: the same as for all others. */
  readonly postQuantum?: OwnCertificate | undefined;
  readonly openpgp: OwnOpenPgpKey | null;
}

/** What goes along with a mail that sends keys; empty where the person has none. */
export interface KeysToSend {
  /** DER: the person's own, then the issuers up to the root. */
  readonly certificates: readonly Uint8Array[];
  readonly openPgp: readonly {
    /** Whose it is, for the name of its file. */
    readonly owner: string;
    /** Binary transferable public key. */
    readonly publicKey: Uint8Array;
  }[];
}

/** Is this certificate good for a signature, at that time? */
export interface SignerQuestion {
  readonly certificate: Uint8Array;
  /** Other certificates and CRLs that came with the message: material for the path, never anchors. */
  readonly others: readonly Uint8Array[];
  readonly atMs: number;
  /** A time stamp proves that the signature is not later than `atMs`: what was revoked afterwards was good then. */
  readonly isProven?: true;
  /** Absent: a signature on mail. */
  readonly purpose?: 'time-stamp';
}

export interface SignerAnswer {
  readonly problem: SignatureProblem | null;
  readonly identity: SignerIdentity;
  /** Mail domains for whose people it signs, as the certificate of their gateway, whatever `problem` says; absent: none. */
  readonly gatewayOf?: readonly string[];
  /** The same, except that its revocation status could not be checked. */
  readonly uncheckedGatewayOf?: readonly string[];
}

/** A time stamp for a signature that is being made. */
export interface TimeStampQuestion {
  readonly signature: Uint8Array;
  /** Of the mail. */
  readonly receivedAtMs: number;
}

export type TimeStampAnswer =
  | { readonly token: Uint8Array }
  /** `isLate`: the mail has waited long enough. */
  | { readonly token: null; readonly why: string; readonly isLate: boolean };

/** OpenPGP keys that may have made a signature: by key id or fingerprint, and whether an operator trusts them. */
export interface OpenPgpSignersAnswer {
  readonly keys: readonly {
    readonly publicKey: Uint8Array;
    readonly fingerprint: string;
    readonly trusted: boolean;
    /** The mail domain for whose people it signs, as the key of their gateway; absent: it is a person's. */
    readonly gatewayOf?: string;
  }[];
}

/** The mail by which an authority finds out whether an address is somebody's (RFC 8823 §3.1). */
export interface ChallengeMail {
  /** To whom, canonical. */
  readonly address: string;
  readonly from: string;
}

export interface Questions {
  /** Whether an order waits for this mail. */
  challengeExpected: [ChallengeMail, boolean];
  /**
   * `token`: the part that it brings. `problem`: why it does not count, for operators. Null: it does not, it is answered
   * already, or it is not expected any more.
   */
  challengeResponse: [
    ChallengeMail & { readonly token: string; readonly spoolId: string; readonly problem: string | null },
    { readonly response: string | null },
  ];
  facts: [FactsQuestion, FactsAnswer];
  /** Answered when the directories have said what they know of these people, or too late: facts say it then. */
  people: [{ addresses: readonly string[] }, null];
  signingKeys: [
    {
      address: string;
      method: 'smime' | 'openpgp';
      signAs?: DomainSigns | undefined;
      /** Somebody outside has written the address: keys are made only where nobody can invent one. */
      byStranger?: boolean;
    },
    SigningKeys,
  ];
  /** Made at first need, like those to sign with. */
  keysToSend: [{ address: string; kinds: readonly SignMethod[] }, KeysToSend];
  signer: [SignerQuestion, SignerAnswer];
  timeStamp: [TimeStampQuestion, TimeStampAnswer];
  /** Answered at once; whether it changed anything is nobody's business here. */
  announced: [Announced, null];
  /** As `announced`. */
  sentKey: [SentKey, null];
  /** All of them, by SHA-256 or fingerprint, are in the store; waits some seconds for those that are being recorded. */
  areKept: [{ ids: readonly string[] }, boolean];
  /** Who may know a key of this address, in the order to ask, and how long a mail waits for all of them. */
  keySources: [
    { address: string; methods: readonly SignMethod[] },
    /** `hasKey`: another message has just used the answers, and found a key. */
    { sources: readonly string[]; waitMs: number; hasKey?: boolean },
  ];
  askKeySource: [{ source: string; address: string; withinMs: number }, SourceAnswer];
  /** A partner's OpenPGP key in binary form; null: it is unknown or revoked. */
  partnerKey: [{ fingerprint: string }, Uint8Array | null];
  /** Answered when they are recorded; `possible`: how the partner can be written to now. */
  foundKeys: [FoundKeys, { possible: readonly SignMethod[] }];
  pdfPassword: [PdfPasswordQuestion, PdfPasswordAnswer];
  mailbox: [MailboxQuestion, MailboxAnswer];
  /** Answered when the webmail servers will be told. */
  takeBack: [TakeBackQuestion, boolean];
  /** Whether an alert is sent; `rules`: their names, as one text. */
  alertTurn: [{ to: string; rules: string }, AlertTurn];
  openPgpSigners: [{ addresses: readonly string[] }, OpenPgpSignersAnswer];
  /** Null: it is still that of this version. */
  mailSigning: [{ version: string }, MailSigning | null];
}

export type Ask = <Q extends keyof Questions>(
  question: Q,
  params: Questions[Q][0],
) => Promise<Questions[Q][1]>;

export const ruleBookOf = ({ recipients, ruleBook }: FactsAnswer, recipient: string): DecidingBook =>
  withAddress(recipients, recipient)?.ruleBook ?? ruleBook;
