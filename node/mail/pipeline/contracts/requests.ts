/**
 * The requests that a worker sends to the main thread of `protect`: facts from a single log position, and the few
 * operations that need the event log. `worker.ts` sends them and `request-handlers.ts` serves them.
 * A pair is one sender and one recipient, who share a PDF password.
 * The messenger is an external service, such as an SMS gateway, that delivers passwords to recipients.
 */

import { findByAddress } from '#domain/formats/address/address.ts';
import type { CloudOrigin, LogHead, Zone } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { Author, AuthorClaim, ExternalSender } from '#domain/mail/author.ts';
import type { ClientKeys } from '#domain/mail/classify.ts';
import type { CloudRouting } from '#domain/mail/cloud/cloud-routes.ts';
import type { EarlierNotice } from '#domain/mail/stages.ts';
import type { BodyNotice } from '#domain/mail/status/body-notice.ts';
import type { Letterhead, Notice } from '#domain/partners/notices/notice-content.ts';
import type { NoticeTemplate, NoticeTexts } from '#domain/partners/notices/notice-template.ts';
import type { PasswordProblem } from '#domain/partners/pdf/password-form.ts';
import type { PdfFacts } from '#domain/partners/pdf/pdf-facts.ts';
import type { PdfPasswordOrigin } from '#domain/partners/pdf/pdf-pair.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import type { PdfSubjectCommands } from '#domain/partners/pdf/subject-commands.ts';
import type { TemplateRecord } from '#domain/partners/pdf/template-record.ts';
import type { NumberRules } from '#domain/partners/sms/sms-settings.ts';
import type { NumberOutcome } from '#domain/partners/sms/subject-command.ts';
import type { RequestedChange } from '#domain/partners/webmail/recall-request.ts';
import type { WebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import type { FirstUseOutcome } from '#domain/pki/partners/first-use.ts';
import type { MessageFormat } from '#domain/pki/partners/partner.ts';
import type {
  FailedLookup,
  FromSigners,
  PublicSigners,
  RecipientFacts,
  SignMethod,
  TlsFacts,
  UserFacts,
} from '#domain/policy/facts.ts';
import type { ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import type { NoticeSigning } from '#domain/policy/planning/notice-signing.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { ActiveDelegate } from '#domain/users/delegation.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import type { DocumentRequest, DocumentResponse } from '#node/formats/inspection/port.ts';
import type { MailSigning } from '#node/mail/dkim/signing-key.ts';
import type { MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import type { RecallScope } from '#node/partners/webmail-accounts/recall-offer.ts';
import type { LookupResult } from '#node/pki/key-search/lookup-result.ts';
import type { KeysToSend } from '#node/pki/keyring/keys-to-send.ts';
import type { OpenPgpSigners, SignersRequest } from '#node/pki/keyring/openpgp-signers.ts';
import type { OwnCertificate, OwnOpenPgpKey } from '#node/pki/keyring/own-keys.ts';
import type { SigningKeys, SigningKeysRequest } from '#node/pki/keyring/signing-keys.ts';
import type { CodeKeys } from '#node/pki/keys/restricted-ports.ts';
import type { TimeStampRequest, TimeStampResponse } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import type { ClockUncertainty } from '#node/platform/clock/clock-watch.ts';
import type { Call } from '#node/platform/ipc/port.ts';
import type { TopicQuery } from '#node/storage/trace/sent-messages.ts';
import type { FirstUseOffer, FoundKeys, ReceivedOpenPgpKey, SignerAnnouncement } from './discovered-keys.ts';

/** Whether an alert is sent (`send`), suppressed (`silent`), or sent as the last one before a pause. */
export type AlertQuota =
  | { readonly kind: 'send' | 'silent' }
  | { readonly kind: 'pause'; readonly count: number; readonly untilMs: number };

/** Whether the sender is one of our users, and enrolled. */
export interface SenderFacts {
  readonly address: string;
  readonly isInternal: boolean;
  readonly enrolled: boolean;
}

/** Identifies the rule set behind a decision, so that it can be replayed. */
export interface RuleSetRef {
  /** The organisation that it applies to, even if it is the shared rule set. */
  readonly organisation: string;
  /** The log position of its publication. */
  readonly position: string;
}

/** A rule set that the worker has not cached yet. */
export interface SentRuleSet {
  /** The owning organisation; null for the shared rule set. A newer set with the same owner replaces it. */
  readonly owner: string | null;
  readonly position: string;
  /** The rule set itself. */
  readonly ruleSet: RuleSet;
}

interface DraftVersion {
  /** Null for the shared rule set. */
  readonly owner: string | null;
  readonly version: number;
}

export interface RecipientKeys {
  readonly address: string;
  /** The rule set that applies to this recipient. */
  readonly ruleSet: RuleSetRef;
  /** The language of the status and of notices. It is not known for external recipients. */
  readonly language: Language;
  /** Custom notice texts of the recipient's mail domain, if any. */
  readonly notices?: NoticeTexts | undefined;
  /** The address is in a mail domain of the organisation whose rules apply. */
  readonly isInternal: boolean;
  readonly enrolled: boolean;
  /** The sender belongs to another organisation in this cluster, and so is external to this recipient. */
  readonly isSenderInOtherOrganisation?: boolean;
  /** Replaces the message's `senderUser`, which is that of another recipient's organisation. */
  readonly senderUser?: UserFacts;
  /** Attributes and groups from the user directory. */
  readonly user: UserFacts;
  /** The address belongs to an organisation in this cluster other than the one whose rules apply. */
  readonly comesBack?: boolean;
  /** The certificate to encrypt to. Its path, validity period, usage and revocation status have been checked. */
  readonly certificate: Uint8Array | null;
  readonly noCertificateReason: Reason;
  /** Set if a certificate may be usable but could not be validated. */
  readonly failedLookup?: FailedLookup | undefined;
  /** The keys that the rule can use are discovered domain keys. */
  readonly hasOnlyDomainKey?: boolean;
  /** See `RecipientFacts`. */
  readonly mayUseDomainKey?: boolean;
  /** The algorithms that the recipient's client supports, as announced or set by an operator; null if unknown. */
  readonly capabilities: readonly AlgorithmIdentifier[] | null;
  /** The message format that an operator set for this recipient. */
  readonly form?: MessageFormat | undefined;
  /** The algorithm profile that an operator set, if no other algorithms are allowed. */
  readonly exactProfile?: string | undefined;
  readonly openPgpKey: Uint8Array | null;
  readonly noOpenPgpKeyReason: Reason;
  /** The keys in an internal user's own mail client; absent for external recipients. */
  readonly client?: ClientKeys | undefined;
  /** Set while the recipient's mail goes to delegates (`readers`). `alone`: only they get it. */
  readonly absent?:
    | { readonly readers: readonly (RecipientKeys & ActiveDelegate)[]; readonly alone: boolean }
    | undefined;
  /** Recent key server results, with the servers' names; empty if none was queried. */
  readonly keySearch: Reason;
  /** This recipient's decryption keys, including retired ones. Never another user's. */
  readonly decryptCertificates: readonly OwnCertificate[];
  readonly decryptOpenPgp: readonly OwnOpenPgpKey[];
  readonly pdf: PdfFacts;
  readonly sms?: RecipientFacts['sms'];
  /** The mobile number that other senders have given. This sender can use it by giving the same one. */
  readonly numberFromOtherSenders?: string;
  /** Absent if there is no webmail server. */
  readonly webmail?: WebmailFacts | undefined;
}

export type DecryptKeys = Pick<RecipientKeys, 'decryptCertificates' | 'decryptOpenPgp'>;

export interface FactsRequest {
  /** MAIL FROM. */
  readonly sender: string | null;
  readonly claim: AuthorClaim;
  readonly zone: Zone;
  /** The listener that accepted the message, if any. */
  readonly listener?: string;
  readonly cloud?: CloudOrigin | undefined;
  readonly receivedAtMs: number;
  readonly recipients: readonly string[];
  /** Set if the message is about to be decided, and so may have to wait for the one that it replies to. */
  readonly spoolId?: string;
  /** The event log when the message was accepted. The facts are at least that recent. */
  readonly logHead?: LogHead | undefined;
  readonly thread?: {
    /** The thread keys of the messages that it refers to. */
    readonly referenced: readonly string[];
    /** Its Message-IDs, which count if it was redirected. */
    readonly own: readonly string[];
    /** The keys under which later messages will refer to it. Empty for a message from outside. */
    readonly markable: readonly string[];
    /** The subjects that it shows, its own first. Empty for a message from outside. */
    readonly subjects: readonly string[];
    /** From `identifyMessage`. */
    readonly origin: string;
  };
  /** The methods that the rule allows, for recipients whose own key is of another kind. */
  readonly allowedMethods?: ReadonlyMap<string, readonly SignMethod[]> | undefined;
  /** In a dry run by an operator of one organisation: that organisation. */
  readonly restrictedTo?: string;
  /** The positions of the rule sets that the worker has cached, which are not sent again. */
  readonly cachedRuleSets: readonly string[];
  /** The version of the worker's cached `domainOwners`. If it is current, the response has an empty map. */
  readonly ownersVersion?: number | undefined;
}

export interface FactsResponse {
  /** The log position at which these facts were read. */
  readonly position: string;
  /** Changes whenever cached certificate validation results may have become stale. */
  readonly validationRevision: string;
  /** Absent while the gateway's clock is trusted. */
  readonly clockUncertainty?: ClockUncertainty;
  /** How much of the time since the message arrived may be due to a wrong clock; absent if none. */
  readonly clockSlackMs?: number;
  /** The rule set for message-level settings, such as commands. Each recipient has its own. */
  readonly ruleSetRef: RuleSetRef;
  readonly newRuleSets: readonly SentRuleSet[];
  /** The organisation of each mail domain; empty if there is only one organisation. */
  readonly domainOwners: Readonly<Record<string, string>>;
  /** Changes with `domainOwners`; absent if there is only one organisation. */
  readonly ownersVersion?: number | undefined;
  /** The header fields that draft rules test, in lower case. They are recorded so that drafts can be tried on this message. */
  readonly draftFields: readonly string[];
  /** Some draft has a condition on content. */
  readonly hasContentDraft?: true;
  readonly pdfPolicy: PdfPolicy;
  /** The subject command that resets a webmail password; absent if there is no webmail server. */
  readonly webmailReset?: string;
  /** The subject commands that set or reset a password, whether or not their feature is on. */
  readonly passwordCommands: readonly string[];
  /** The webmail URL of the author's domain, if the policy lets senders manage their messages there. */
  readonly senderControlUrl?: string;
  /** For a mobile number in the subject; absent if there is no SMS provider. */
  readonly numberRules?: NumberRules;
  /** The subject command that adds an upload link; absent while they are unavailable. */
  readonly uploadCommand?: string;
  /** The marks of the conversation that the message belongs to. */
  readonly conversationMarks?: ConversationFlags;
  /** They stand in for marks that may be missing, and are not recorded for the whole conversation. */
  readonly hasFallbackMarks?: true;
  /** The message has them only because its subject contains a hidden one. */
  readonly isMatchedBySubject?: true | undefined;
  /** See `MailFacts`. */
  readonly repeatsHiddenSubject?: true | undefined;
  readonly sender: SenderFacts | null;
  readonly author: Author;
  readonly authorLacksSeat?: true;
  /** Absent if the author can sign with no publicly trusted certificate. */
  readonly publicSigners?: PublicSigners;
  readonly fromSigners?: FromSigners;
  /** The merged directory facts of the sender and the author. */
  readonly senderUser: UserFacts;
  /** The binary transferable public key for the Autocrypt field: the author's, or that of `fromSigners`. Null if there is none. */
  readonly authorKey: Uint8Array | null;
  /** The author's language, or else the sender's; null if external. */
  readonly senderLanguage: Language | null;
  /** Custom notice texts of that user's mail domain, if any. */
  readonly senderNotices?: NoticeTemplate | undefined;
  /** The original external sender, if one of our users is forwarding the message. */
  readonly externalSender: ExternalSender | null;
  /** The sending organisation's mail domains that contain From. Set only for a message from inside without an author. */
  readonly fromDomains?: readonly string[];
  /** Absent if no cloud mail server is involved. */
  readonly cloud?: CloudRouting | undefined;
  readonly recipients: readonly RecipientKeys[];
}

/** A recipient's mobile number from a subject, in international form. */
export interface PhoneNumberRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  readonly number: string;
}

/** An ACME challenge message, with which a CA validates an address (RFC 8823 §3.1). */
export interface ChallengeMessage {
  /** The canonical recipient address. */
  readonly address: string;
  readonly from: string;
}

/** How a user writes to an external user. */
export interface Correspondence extends Pick<Notice, 'from' | 'fromName' | 'to' | 'toName'> {
  readonly sign: NoticeSigning | undefined;
  /** The user's message, as the bounce of an invitation quotes it. */
  readonly reportsOn?: string;
}

export interface UploadLinksRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly subject: string;
  readonly messageId: string;
  /** False if the message cannot be changed, so that the sender must pass the links on. */
  readonly linksWereAdded: boolean;
}

/** A subject that the gateway keeps from being read. */
export interface HiddenSubject {
  /** From `identifyMessage`. */
  readonly origin: string;
  readonly organisation: string;
  readonly subject: string;
  /**
   * Whose later messages it applies to. `everyone`: the whole organisation's or, for a short subject, the sender's and
   * those to the recipients. `recipients`: only the latter. `method`: no rule hides it, but a PDF or webmail does not show
   * it, so it only continues the conversation, and only if it is not short.
   */
  readonly reach: 'everyone' | 'recipients' | 'method';
  readonly sender: string | null;
  readonly recipients: readonly string[];
  /** It contains a subject that was hidden before. */
  readonly isRepeated: boolean;
}

export interface MainPort {
  /** Whether an order is waiting for this message. */
  challengeExpected(request: ChallengeMessage): boolean;
  /**
   * `token` is the token part in the message; `problem` tells operators why the message is invalid. The response is
   * null if it is invalid, already answered or no longer expected.
   */
  challengeResponse(
    request: ChallengeMessage & {
      readonly token: string;
      readonly spoolId: string;
      readonly problem: string | null;
    },
  ): { readonly response: string | null };
  facts(request: FactsRequest): FactsResponse;
  /** The facts as of `request.receivedAtMs`, after a directory lookup of `users`. Null if no rules are known for then. */
  factsAtAcceptance(request: {
    readonly request: FactsRequest;
    readonly users: readonly string[];
    readonly isAdopted: boolean;
    readonly logHead: LogHead | undefined;
  }): FactsResponse | null;
  /** Whether the `tls` method is possible. `error` says why the lookup failed. */
  tlsMethod(request: { address: string; isCloudRouted: boolean }): TlsFacts & { readonly error?: string };
  /** Looks these addresses up in the directories. Resolves on completion or timeout; the next `facts` has the results. */
  lookUpUsers(request: { addresses: readonly string[] }): null;
  /** With `receivedAtMs`, the message may have to wait for a certificate from an external CA. */
  signingKeys(request: SigningKeysRequest & { receivedAtMs?: number }): SigningKeys;
  /** Generated on first use, like signing keys. */
  keysToSend(request: { address: string; kinds: readonly SignMethod[]; receivedAtMs?: number }): KeysToSend;
  signer(request: SignerQuery): SignerResult;
  /** Reads one file in a confined process. */
  readDocuments(request: DocumentRequest): DocumentResponse;
  timeStamp(request: TimeStampRequest): TimeStampResponse;
  /** Resolves immediately, without waiting for anything to be recorded. */
  announceSigner(request: SignerAnnouncement): null;
  /** Resolves immediately, like `announceSigner`. */
  recordReceivedKey(request: ReceivedOpenPgpKey): null;
  /** Whether trust on first use is enabled for the address, and the key is neither decided nor pinned. */
  isEligibleForFirstUse(request: { address: string; id: string }): boolean;
  /** Resolves once an accepted key is recorded. */
  trustOnFirstUse(request: FirstUseOffer): FirstUseOutcome;
  /** Whether all these keys (by SHA-256 or fingerprint) are stored. Waits a few seconds for imports in progress. */
  areKeysStored(request: { ids: readonly string[] }): boolean;
  /** The sources to query for this address, in order, and the total time that a message waits for them. `hasKey`: another message has just found a key. */
  keySources(request: { address: string; methods: readonly SignMethod[] }): {
    sources: readonly string[];
    waitMs: number;
    hasKey?: boolean;
  };
  /** Queries one key source. */
  queryKeySource(request: { source: string; address: string; timeoutMs: number }): LookupResult;
  /** An external user's OpenPGP key in binary form; null if it is unknown or revoked. */
  partnerKey(request: { fingerprint: string }): Uint8Array | null;
  /** Resolves once the keys are recorded. Returns the methods now available for the recipient. */
  recordFoundKeys(request: FoundKeys): { availableMethods: readonly SignMethod[] };
  /** Returns null if there is nothing to report to the sender. */
  recordPhoneNumber(request: PhoneNumberRequest): NumberOutcome | null;
  pdfPassword(request: PdfPasswordRequest): PdfPasswordResponse;
  mailbox(request: MailboxRequest): MailboxResponse;
  /** Not part of `facts`, because a logo is large and most messages cause no notice. */
  letterhead(request: Pick<Notice, 'from' | 'to' | 'language'>): Letterhead;
  /** Remembered for later emails to this recipient. */
  recordCorrespondence(request: Correspondence): null;
  markConversation(request: {
    keys: readonly string[];
    marks: ConversationFlags;
    hiddenSubject?: HiddenSubject | undefined;
  }): {
    hasOtherGateways: boolean;
  };
  /** Resolves once the recall is recorded for the webmail servers. */
  recall(request: RecallRequest): RecallResponse;
  /** The recipients for whom the sender recalled the message while it was in the quarantine. */
  findRecalledRecipients(request: { spoolId: string; recipients: readonly string[] }): readonly string[];
  /** The ids of those queue entries of an adopted message that must be put on hold although no hold names them. */
  findStoppedEntries(request: {
    spoolId: string;
    entries: readonly { queueId: string; kind: string; recipients: readonly string[]; createdAtMs: number }[];
  }): readonly string[];
  /** Creates a link for each recipient, notifies the sender, and returns the text to add to each copy. */
  uploadLinks(request: UploadLinksRequest): ReadonlyMap<string, BodyNotice>;
  /** The drafts with conditions on content that may apply to an organisation. `ruleSet` is left out for the cached ones. */
  contentDrafts(request: {
    organisation: string;
    cachedDrafts: readonly DraftVersion[];
  }): readonly (DraftVersion & { readonly ruleSet?: RuleSet })[];
  /** Whether an alert may be sent. `rules` is the rule names, joined. */
  takeAlertQuota(request: { to: string; rules: string; isDaily?: true }): AlertQuota;
  /** The keys that may decrypt an old message for a user. `isUnconfirmed`: the traces that decide on domain keys were unavailable. */
  entitledKeys(request: {
    address: string;
    ciphertext: string;
  }): DecryptKeys & { readonly isUnconfirmed: boolean };
  openPgpSigners(request: SignersRequest): OpenPgpSigners;
  /** The existing public OpenPGP keys of those addresses that are users of the author's organisation. */
  colleagueKeys(request: { author: string; addresses: readonly string[] }): ReadonlyMap<string, Uint8Array>;
  /** Returns null if this version is still current. */
  mailSigning(request: { version: string }): MailSigning | null;
}

export type CallMain = Call<MainPort>;

export const findRuleSetRef = ({ recipients, ruleSetRef }: FactsResponse, recipient: string): RuleSetRef =>
  findByAddress(recipients, recipient)?.ruleSet ?? ruleSetRef;

/** Everyone who gets a copy of a message: its recipients, and the delegates of absent ones. */
export function keysByAddress({ recipients }: Pick<FactsResponse, 'recipients'>): Map<string, RecipientKeys> {
  const delegates = recipients.flatMap(({ absent }) => absent?.readers ?? []);
  return new Map([...delegates, ...recipients].map((keys) => [keys.address, keys]));
}

/** A sender's request, by email, about an earlier message. */
export interface RecallRequest {
  /** The spool id of the email that makes the request. */
  readonly spoolId: string;
  readonly sender: string;
  readonly change: RequestedChange;
  readonly message: RecallScope | TopicQuery;
}

/** What the request applies to. `part`: an online copy or linked files, whose email has been delivered. */
export type RecallResponse = 'message' | 'part' | 'none';

/** Gets a recipient's webmail mailbox, creating it if necessary. */
export interface MailboxRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  /** The message's `Content-Language`, which applies if the recipient has chosen no language. */
  readonly language?: Language | undefined;
  /** The sender requested a password reset. */
  readonly reset: boolean;
  /** The methods that open the message; by default, the password. */
  readonly signIn?: readonly SignInMethod[];
  /** Another gateway has decided the message. No account or password is created, because nobody would be notified. */
  readonly isResumed?: boolean;
  /** The sender gets a proof of delivery, which needs a notification about this message alone. */
  readonly hasProof?: boolean;
}

/** Waiting for the recipient to choose a password, or for the event log or the messenger to become available. */
interface Deferral {
  readonly kind: 'deferred';
  /** The reason for the wait. */
  readonly reason: 'registration' | 'quorum' | 'messenger';
  /** When the registration period ends. */
  readonly untilMs: number;
}

export type MailboxResponse = { readonly senderLanguage: Language } & (
  | {
      readonly kind: 'ready';
      readonly record: MailboxRecord;
      /** The names of the webmail servers. Each gets the message. */
      readonly servers: readonly string[];
      /** Where `keys` finds the generated password in the event log. */
      readonly stream: string;
      /** The version of the event that holds the password. */
      readonly password: number;
      /** The version of the event that created the account. */
      readonly opened: number;
      /** Equal to `password` if that is still valid and consists of digits, otherwise 0. */
      readonly numericPassword: number;
      /** Present if a code opens the message. */
      readonly codes?: { readonly publicKeys: CodeKeys };
      /** The recipient has no password that opens the message, and will use a code. */
      readonly isCodeOnly?: true;
      /** Created for this message, so its sender gets the password. */
      readonly isNew: boolean;
      /** The password replaces an earlier one. */
      readonly isRenewed: boolean;
      /** The recipient has since chosen their own password. */
      readonly hasOwnPassword: boolean;
      /** Who gives the recipient the initial password; null if the messenger or an operator does. */
      readonly sharedBy: string | null;
      readonly delivery: PdfPolicy['delivery'];
      readonly partnerLanguage: Language;
      /** The sign-in URL. */
      readonly url: string;
      /** See `messageLink`. */
      readonly linkKey: Uint8Array | null;
      readonly keepDays: number;
      /** If another message was announced recently, when to announce this one if it is still unread; null for immediately. */
      readonly announceAtMs: number | null;
      readonly earlierNotices?: readonly EarlierNotice[];
    }
  | Deferral
);

/**
 * Gets the password and related settings for one recipient's PDF. The response only refers to the password; the worker
 * fetches it from `keys`.
 */
export interface PdfPasswordRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipient: string;
  /** The sender of an existing pair (an address or `*`); null to derive it from the policy. */
  readonly pairSender: string | null;
  readonly receivedAtMs: number;
  readonly messageId: string;
  readonly subject: string;
  /** The message's `Content-Language`, which applies if the recipient has chosen no language. */
  readonly language?: Language | undefined;
  readonly commands: PdfSubjectCommands;
  /** The password that a previous gateway used for this message. It applies even if it has since been replaced. */
  readonly version?: number | undefined;
  /** From the message's header: the recipient's display name, the Reply-To addresses, and those in To and Cc. */
  readonly addresses: {
    readonly name?: string | undefined;
    readonly replyTo: readonly string[];
    readonly others: readonly string[];
  };
  /** The methods that the rule allows. The PDF's own password always works. */
  readonly signIn: readonly SignInMethod[];
  /** Set if the attachments go to webmail, where the PDF's password is to open them. */
  readonly filesSignIn?: readonly SignInMethod[] | undefined;
}

export interface PdfOnline {
  /** The names of the webmail servers. */
  readonly servers: readonly string[];
  /** Their public URL. */
  readonly url: string;
  readonly untilMs: number;
  /** The last page of the PDF links to it. Otherwise it exists only for its attachments. */
  readonly hasButton: boolean;
  readonly allowsReply: boolean;
  /** For the short link's card (node/partners/webmail/protocol/pdf-link.ts). */
  readonly username: string;
  /** A sealed token that authorises a reply. */
  readonly proof: string;
  /** Null while a webmail server is too old for short links. */
  readonly linkKey: Uint8Array | null;
  /** The methods that open a second copy in the recipient's account; null if there is to be none. */
  readonly accountSignIn: readonly SignInMethod[] | null;
}

interface PdfLanguages {
  /** For notices to the sender. */
  readonly senderLanguage: Language;
  /** For the PDF and the messages that accompany it. */
  readonly partnerLanguage: Language;
  /** Why the password given in the subject was not used. */
  readonly subjectPasswordProblem: PasswordProblem | null;
}

export type PdfPasswordResponse = PdfLanguages &
  (
    | {
        readonly kind: 'ready';
        readonly stream: string;
        /** The version of the event that holds the password. */
        readonly version: number;
        readonly origin: PdfPasswordOrigin;
        /** Generated for this message, so its sender is notified. */
        readonly isNew: boolean;
        /** The password replaces an earlier one. */
        readonly isRenewed: boolean;
        /** When the password was issued. Present if the sender or the recipient may have got another one since. */
        readonly issuedAtMs?: number;
        readonly earlierNotices?: readonly EarlierNotice[];
        /** How a generated password reaches the recipient. */
        readonly delivery: PdfPolicy['delivery'];
        readonly template: TemplateRecord;
        /** The target of the reply button; null if there is none. */
        readonly reply: { readonly url: string; readonly untilMs: number } | null;
        /** Set if the message can also be read on the webmail servers. */
        readonly online: PdfOnline | null;
      }
    | (Deferral & {
        /** The registration link; null if this message does not trigger the invitation. */
        readonly invitationLink: string | null;
      })
  );

export interface PolicyContext<Policy> {
  readonly facts: FactsResponse;
  /** The policy of the organisation that owns the message. Its message-level settings apply. */
  readonly policy: Policy;
  /** The policy that applies to a recipient. */
  getPolicy(recipient: string): Policy;
}

/** Gets the policy and keys for everyone in the envelope, all from the same log position. */
export type RequestFacts<Policy> = (
  request: Omit<FactsRequest, 'cachedRuleSets'>,
) => Promise<PolicyContext<Policy>>;

export interface PolicySnapshot {
  /** The compiled rule set. */
  readonly ruleSet: CompiledRuleSet;
  readonly position: string;
  /** The subject commands (written in braces), in lower case. */
  readonly commands: ReadonlySet<string>;
  /** The header fields that its rules test, in lower case. */
  readonly fields: ReadonlySet<string>;
}
