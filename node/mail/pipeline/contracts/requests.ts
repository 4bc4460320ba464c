/**
 * The requests that a worker sends to the main thread of `protect`: facts from a single log position, and the few
 * operations that need the event log.
 */

import type { LogHead } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { BodyNotice } from '#domain/mail/status/body-notice.ts';
import type { Letterhead, Notice } from '#domain/partners/notices/notice-content.ts';
import type { NumberOutcome } from '#domain/partners/sms/subject-command.ts';
import type { RequestedChange } from '#domain/partners/webmail/recall-request.ts';
import type { FirstUseOutcome } from '#domain/pki/partners/first-use.ts';
import type { SignMethod, TlsFacts } from '#domain/policy/facts.ts';
import type { ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import type { NoticeSigning } from '#domain/policy/planning/notice-signing.ts';
import type { Answer } from '#domain/policy/questions.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { DocumentRequest, DocumentResponse } from '#node/formats/inspection/port.ts';
import type { MailSigning } from '#node/mail/dkim/signing-key.ts';
import type { RecallScope } from '#node/partners/webmail-accounts/recall-offer.ts';
import type { LookupResult } from '#node/pki/key-search/lookup-result.ts';
import type { KeysToSend } from '#node/pki/keyring/keys-to-send.ts';
import type { OpenPgpSigners, SignersRequest } from '#node/pki/keyring/openpgp-signers.ts';
import type { SigningKeys, SigningKeysRequest } from '#node/pki/keyring/signing-keys.ts';
import type { TimeStampRequest, TimeStampResponse } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import type { Call } from '#node/platform/ipc/port.ts';
import type { SizeLimitQuery } from '#node/storage/queue/size-limits.ts';
import type { Correspondents, CorrespondentsRequest } from '#node/storage/trace/deliveries.ts';
import type { LatestQuery, TopicQuery } from '#node/storage/trace/sent-messages.ts';
import type { FirstUseOffer, FoundKeys, ReceivedOpenPgpKey, SignerAnnouncement } from './discovered-keys.ts';
import type { DecryptKeys, FactsRequest, FactsResponse } from './facts.ts';
import type {
  MailboxRequest,
  MailboxResponse,
  PdfPasswordRequest,
  PdfPasswordResponse,
} from './passwords.ts';

/** Whether an alert is sent (`send`), suppressed (`silent`), or sent as the last one before a pause. */
export type AlertQuota =
  | { readonly kind: 'send' | 'silent' }
  | { readonly kind: 'pause'; readonly count: number; readonly untilMs: number };

interface DraftVersion {
  /** Null for the shared rule set. */
  readonly owner: string | null;
  readonly version: number;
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

export interface UploadLinksRequest {
  readonly spoolId: string;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly subject: string;
  readonly messageId: string;
  /** False if the message cannot be changed, so that the sender must pass the links on. */
  readonly linksWereAdded: boolean;
}

/** A subject that the gateway hides in the messages that it sends. */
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

/** Served by `requests/lookup-handlers.ts`, for a dry run as well. */
export interface LookupRequests {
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
  /** The size limit of the next hop; null if it is unknown, or there is none. */
  sizeLimit(request: SizeLimitQuery): number | null;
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
  /**
   * The sources to query for this address, in order, and the total time that a message waits for them. `hasKey`: another
   * message has just found a key.
   */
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
  /** The organisations that have received this body unencrypted, as far as the traces can be searched. */
  bodyReceivers(request: { bodyDigest: string }): readonly string[];
  /** What the organisation's history says about these recipients. Null while the index is unavailable; never rejects. */
  correspondents(request: CorrespondentsRequest): Correspondents | null;
  /** Null unless the user has been removed or renamed. `newAddress` is null unless they have been renamed. */
  removedUser(request: { address: string }): { newAddress: string | null } | null;
  /** The current and former addresses of a renamed user. Empty for any other. */
  renamedAddresses(request: { address: string }): readonly string[];
  /** Whom to notify about mail without an internal author. `adminUrl` is null unless it is configured. */
  responsiblePersons(request: { organisation: string }): {
    persons: readonly { address: string; language: Language }[];
    adminUrl: string | null;
  };
  openPgpSigners(request: SignersRequest): OpenPgpSigners;
  /** The existing public OpenPGP keys of those addresses that are users of the author's organisation. */
  colleagueKeys(request: { author: string; addresses: readonly string[] }): ReadonlyMap<string, Uint8Array>;
  /** Returns null if this version is still current. */
  mailSigning(request: { version: string }): MailSigning | null;
}

/** Served by `node/mail/protect/keys/`. */
export interface KeyRequests {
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
}

/** Served by `node/mail/protect/partners/`. */
export interface PartnerRequests {
  /** Returns null if there is nothing to report to the sender. */
  recordPhoneNumber(request: PhoneNumberRequest): NumberOutcome | null;
  pdfPassword(request: PdfPasswordRequest): PdfPasswordResponse;
  mailbox(request: MailboxRequest): MailboxResponse;
  /** Resolves once the recall is recorded for the webmail servers. */
  recall(request: RecallRequest): RecallResponse;
  /** The recipients for whom the sender recalled the message while it was in the quarantine. */
  findRecalledRecipients(request: { spoolId: string; recipients: readonly string[] }): readonly string[];
  /** What the sender has answered about the message, by question id. */
  answers(request: { spoolId: string }): ReadonlyMap<string, Answer>;
  /** Whether this message causes its author's one notice about encryption. Always the same for a message that does. */
  claimFirstNotice(request: { address: string; spoolId: string }): boolean;
  /** Creates a link for each recipient, notifies the sender, and returns the text to add to each copy. */
  uploadLinks(request: UploadLinksRequest): ReadonlyMap<string, BodyNotice>;
}

/** Served by `node/mail/protect/spool/`. */
export interface SpoolRequests {
  /** The ids of those queue entries of an adopted message that must be put on hold although no hold names them. */
  findStoppedEntries(request: {
    spoolId: string;
    entries: readonly { queueId: string; kind: string; recipients: readonly string[]; createdAtMs: number }[];
  }): readonly string[];
}

export type MainPort = LookupRequests & KeyRequests & PartnerRequests & SpoolRequests;

export type CallMain = Call<MainPort>;

/** A sender's request, by email, about an earlier message. */
export interface RecallRequest {
  /** The spool id of the email that makes the request. */
  readonly spoolId: string;
  readonly sender: string;
  readonly change: RequestedChange;
  readonly message: RecallScope | TopicQuery | LatestQuery;
}

/** What the request applies to. `part`: an online copy or linked files, whose email has been delivered. */
export type RecallResponse = 'message' | 'part' | 'none';

/** The display names and signing options with which a user writes to an external user. */
export interface Correspondence extends Pick<Notice, 'from' | 'fromName' | 'to' | 'toName'> {
  readonly sign: NoticeSigning | undefined;
  /** The user's message, as the bounce of an invitation quotes it. */
  readonly reportsOn?: string;
}
