/**
 * What a mail asks of the main thread of `protect`: facts of one snapshot at one log position, and the few things
 * that need the log. Types of both sides; the worker's side is `worker.ts`, the main thread's is `request-handlers.ts`.
 */

import { withAddress } from '#domain/formats/address/address.ts';
import type { CloudOrigin, Zone } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { Author, AuthorClaim, ExternalSender } from '#domain/mail/author.ts';
import type { ClientKeys } from '#domain/mail/classify.ts';
import type { CloudRouting } from '#domain/mail/cloud/cloud-routes.ts';
import type { NoticeTemplate, NoticeTexts } from '#domain/partners/notices/notice-template.ts';
import type { PasswordProblem } from '#domain/partners/pdf/password-form.ts';
import type { PdfFacts } from '#domain/partners/pdf/pdf-facts.ts';
import type { PdfPasswordOrigin } from '#domain/partners/pdf/pdf-pair.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import type { PdfSubjectCommands } from '#domain/partners/pdf/subject-commands.ts';
import type { TemplateRecord } from '#domain/partners/pdf/template-record.ts';
import type { WebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import type { MailForm } from '#domain/pki/partners/partner.ts';
import type { CompiledRuleSet } from '#domain/policy/compile.ts';
import type { FailedLookup, PersonFacts, SignMethod } from '#domain/policy/facts.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import type { Reader } from '#domain/users/deputy.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import type { MailSigning } from '#node/mail/dkim/signing-key.ts';
import type { MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import type { LookupResult } from '#node/pki/key-search/lookup-result.ts';
import type { KeysToSend } from '#node/pki/keyring/keys-to-send.ts';
import type { OpenPgpSigners } from '#node/pki/keyring/openpgp-signers.ts';
import type { OwnCertificate, OwnOpenPgpKey } from '#node/pki/keyring/own-keys.ts';
import type { SigningKeys, SigningKeysRequest } from '#node/pki/keyring/signing-keys.ts';
import type { TimeStampRequest, TimeStampResponse } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import type { FoundKeys, SentKey, SignerAnnouncement } from './discovered-keys.ts';

/** Whether an alert is sent, sent as the last one before a pause, or suppressed. */
export type AlertQuota =
  | { readonly kind: 'tell' | 'silent' }
  | { readonly kind: 'pause'; readonly count: number; readonly untilMs: number };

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
  readonly book: RuleSet;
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
  readonly whyNoCertificate: Reason;
  /** Set if a certificate may be usable but could not be validated. */
  readonly failedLookup?: FailedLookup | undefined;
  /** What the recipient's program reads: announced, or chosen by an operator; null: nothing is known. */
  readonly capabilities: readonly AlgorithmIdentifier[] | null;
  /** Of mail to this partner, where an operator chose it. */
  readonly form?: MailForm | undefined;
  /** The profile that an operator chose, when nothing may leave in other algorithms. */
  readonly exactProfile?: string | undefined;
  readonly openPgpKey: Uint8Array | null;
  readonly whyNoOpenPgpKey: Reason;
  /** What the own mail program of one of ours opens; absent: not one of ours. */
  readonly client?: ClientKeys | undefined;
  /** Whose mail goes to a deputy now. */
  readonly absent?:
    | { readonly readers: readonly (RecipientKeys & Reader)[]; readonly alone: boolean }
    | undefined;
  /** What key servers said lately, each with its name; empty: none was asked. */
  readonly keySearch: Reason;
  /** Keys that may open mail for this recipient, retired ones too; never another's. */
  readonly decryptCertificates: readonly OwnCertificate[];
  readonly decryptOpenPgp: readonly OwnOpenPgpKey[];
  readonly pdf: PdfFacts;
  /** Absent: there is no webmail server. */
  readonly webmail?: WebmailFacts | undefined;
}

export interface FactsRequest {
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

export interface FactsResponse {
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
  readonly stranger: ExternalSender | null;
  /** Absent: no mail server in a cloud. */
  readonly cloud?: CloudRouting | undefined;
  readonly recipients: readonly RecipientKeys[];
}

/** The mail by which an authority finds out whether an address is somebody's (RFC 8823 §3.1). */
export interface ChallengeMail {
  /** To whom, canonical. */
  readonly address: string;
  readonly from: string;
}

export interface Requests {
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
  facts: [FactsRequest, FactsResponse];
  /** Answered when the directories have said what they know of these people, or too late: facts say it then. */
  people: [{ addresses: readonly string[] }, null];
  signingKeys: [SigningKeysRequest, SigningKeys];
  /** Made at first need, like those to sign with. */
  keysToSend: [{ address: string; kinds: readonly SignMethod[] }, KeysToSend];
  signer: [SignerQuery, SignerResult];
  timeStamp: [TimeStampRequest, TimeStampResponse];
  /** Answered at once; whether it changed anything is nobody's business here. */
  announced: [SignerAnnouncement, null];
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
  askKeySource: [{ source: string; address: string; withinMs: number }, LookupResult];
  /** A partner's OpenPGP key in binary form; null: it is unknown or revoked. */
  partnerKey: [{ fingerprint: string }, Uint8Array | null];
  /** Answered when they are recorded; `possible`: how the partner can be written to now. */
  foundKeys: [FoundKeys, { possible: readonly SignMethod[] }];
  pdfPassword: [PdfPasswordRequest, PdfPasswordResponse];
  mailbox: [MailboxRequest, MailboxResponse];
  /** Resolves once the recall is recorded for the webmail servers. */
  takeBack: [RecallRequest, boolean];
  /** Whether an alert is sent; `rules`: their names, as one text. */
  alertTurn: [{ to: string; rules: string }, AlertQuota];
  openPgpSigners: [{ addresses: readonly string[] }, OpenPgpSigners];
  /** Null: it is still that of this version. */
  mailSigning: [{ version: string }, MailSigning | null];
}

export type Ask = <Q extends keyof Requests>(request: Q, params: Requests[Q][0]) => Promise<Requests[Q][1]>;

export const ruleBookOf = ({ recipients, ruleBook }: FactsResponse, recipient: string): DecidingBook =>
  withAddress(recipients, recipient)?.ruleBook ?? ruleBook;

/** Everybody who gets a copy of a mail: its recipients, and the deputies of those who are away. */
export function keysByAddress({ recipients }: Pick<FactsResponse, 'recipients'>): Map<string, RecipientKeys> {
  const deputies = recipients.flatMap(({ absent }) => absent?.readers ?? []);
  return new Map([...deputies, ...recipients].map((item) => [item.address, item]));
}

/** What the main thread is asked: mails and mailboxes, as the notice names them. */
export interface RecallRequest {
  /** The answer. */
  readonly spoolId: string;
  readonly sender: string;
  readonly letters: readonly { readonly item: string; readonly mailbox: string }[];
}

/** What the line asks of the main thread about one recipient's mailbox in the webmail: that it is there, and what it is. */
export interface MailboxRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  /** The sender has another password made. */
  readonly reset: boolean;
}

export type MailboxResponse = { readonly senderLanguage: Language } & (
  | {
      readonly kind: 'ready';
      readonly record: MailboxRecord;
      /** Names of the webmail servers; each gets the mail. */
      readonly servers: readonly string[];
      /** Where the password from inside stands, for `keys`. */
      readonly stream: string;
      readonly password: number;
      /** Created for this message, so its sender gets the password. */
      readonly isNew: boolean;
      /** The partner had another one before. */
      readonly isRenewed: boolean;
      /** The partner has chosen a password since. */
      readonly isChosen: boolean;
      /** Who tells the partner a password that is not chosen yet; null: a messenger, or an operator has done it. */
      readonly sharedBy: string | null;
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

/**
 * What the line asks of the main thread about one recipient's PDF: the password, and what goes with it. The answer
 * names where the password stands; the worker gets it from `keys` by itself.
 */
export interface PdfPasswordRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  /** Of a pair that is known already: an address, or `*`; null = as the policy says for this sender. */
  readonly pairSender: string | null;
  readonly receivedAtMs: number;
  readonly messageId: string;
  readonly subject: string;
  readonly commands: PdfSubjectCommands;
}

export interface PdfOnline {
  /** Names of the webmail servers. */
  readonly servers: readonly string[];
  /** Where partners find them. */
  readonly url: string;
  /** How long the letter is there: as long as it can be answered. */
  readonly untilMs: number;
}

interface PdfLanguages {
  /** Of the sender, for notices. */
  readonly senderLanguage: Language;
  /** Of the partner, for the PDF and the mails around it. */
  readonly partnerLanguage: Language;
  /** What was wrong with the password that the subject stated; it was not used. */
  readonly stated: PasswordProblem | null;
}

export type PdfPasswordResponse = PdfLanguages &
  (
    | {
        readonly kind: 'ready';
        readonly stream: string;
        /** Version of the event that carries the password. */
        readonly version: number;
        readonly origin: PdfPasswordOrigin;
        /** Generated for this message, so its sender is notified. */
        readonly isNew: boolean;
        /** How a made password gets to the partner. */
        readonly delivery: 'sender' | 'messenger';
        readonly template: TemplateRecord;
        /** Behind the reply button; null = there is none. */
        readonly reply: { readonly address: string; readonly untilMs: number } | null;
        /** The letter is read on the webmail servers, too; null = it is not. */
        readonly online: PdfOnline | null;
      }
    | {
        /** For the partner to choose one; for the log, or the messenger, to be back. */
        readonly kind: 'waits';
        readonly why: 'registration' | 'quorum' | 'messenger';
        /** Registration: when it ends. */
        readonly untilMs: number;
        /** Registration: where the partner chooses; null when this mail does not send the invitation. */
        readonly invitationLink: string | null;
      }
  );

export interface PolicyContext<Book> {
  readonly facts: FactsResponse;
  /** Of the organisation whose mail it is: what it says about whole mails counts. */
  readonly policy: Book;
  /** The one that decides about a recipient. */
  policyOf(recipient: string): Book;
}

/** Policy and keys of everyone in the envelope, all of one log position. */
export type AskFacts<Book> = (request: Omit<FactsRequest, 'ruleBooks'>) => Promise<PolicyContext<Book>>;

export interface PolicySnapshot {
  readonly book: CompiledRuleSet;
  readonly position: string;
  /** What senders write in braces, lower case. */
  readonly commands: ReadonlySet<string>;
  /** Header fields that its rules ask for, lower case. */
  readonly fields: ReadonlySet<string>;
}
