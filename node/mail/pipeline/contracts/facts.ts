/** The facts on which a message is decided: its rules, and the keys and attributes of everyone in its envelope, all from one log position. */

import { findByAddress } from '#domain/formats/address/address.ts';
import type { CloudOrigin, LogHead, Zone } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { Author, AuthorClaim, ExternalSender } from '#domain/mail/author.ts';
import type { ClientKeys } from '#domain/mail/classify.ts';
import type { CloudRouting } from '#domain/mail/cloud/cloud-routes.ts';
import type { NoticeTemplate, NoticeTexts } from '#domain/partners/notices/notice-template.ts';
import type { PdfFacts } from '#domain/partners/pdf/pdf-facts.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import type { NumberRules } from '#domain/partners/sms/sms-settings.ts';
import type { WebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import type { MessageFormat } from '#domain/pki/partners/partner.ts';
import type {
  FailedLookup,
  FromSigners,
  PublicSigners,
  RecipientFacts,
  SignMethod,
  UserFacts,
} from '#domain/policy/facts.ts';
import type { ConversationFlags } from '#domain/policy/planning/conversation-marks.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { ActiveDelegate } from '#domain/users/delegation.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import type { KeyChange } from '#node/pki/keyring/key-changes.ts';
import type { OwnCertificate, OwnOpenPgpKey } from '#node/pki/keyring/own-keys.ts';
import type { ClockUncertainty } from '#node/platform/clock/clock-watch.ts';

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
  /** The message re-enters the gateway, because the address belongs to another organisation in this cluster. */
  readonly comesBack?: boolean;
  /** The certificate to encrypt to. Its path, validity period, usage and revocation status have been checked. */
  readonly certificate: Uint8Array | null;
  readonly noCertificateReason: Reason;
  /** A newer certificate to encrypt to besides `certificate`. It has passed the same checks. */
  readonly newCertificate?: Uint8Array | undefined;
  /** The keys in use whose owner has a newer one that is not used yet. */
  readonly keyChanges?: readonly KeyChange[] | undefined;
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
  /** The address keys in To and Cc, if it is from inside and has several. */
  readonly visibleRecipients?: readonly string[] | undefined;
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
  /** The webmail URL at which the author can answer questions about recipients. */
  readonly answerUrl?: string;
  /** Those of the request's `visibleRecipients` that are outside the sender's organisation. */
  readonly visibleExternal?: readonly string[];
  /** A gateway of release 1.0.0 or earlier is up. */
  readonly hasOutdatedGateway?: true;
  /** Senders get a notice only if they must act, and once when the gateway first encrypts for them. */
  readonly omitsRoutineNotices?: true;
  /** For a mobile number in the subject; absent if there is no SMS provider. */
  readonly numberRules?: NumberRules;
  /** The subject command that adds an upload link; absent while they are unavailable. */
  readonly uploadCommand?: string;
  /** The marks of the conversation that the message belongs to. */
  readonly conversationMarks?: ConversationFlags;
  /** `conversationMarks` are a substitute for marks that may be missing, and are not recorded for the whole conversation. */
  readonly hasFallbackMarks?: true;
  /** The message has these marks only because its subject contains a hidden subject. */
  readonly isMatchedBySubject?: true | undefined;
  /** See `MailFacts`. */
  readonly repeatsHiddenSubject?: true | undefined;
  readonly sender: SenderFacts | null;
  readonly author: Author;
  readonly authorLacksSeat?: true;
  /** An operator has added the author, or a directory lists them. An application gets a seat too, with its first key. */
  readonly isAuthorKnown?: true;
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

export const findRuleSetRef = ({ recipients, ruleSetRef }: FactsResponse, recipient: string): RuleSetRef =>
  findByAddress(recipients, recipient)?.ruleSet ?? ruleSetRef;

/** Everyone who gets a copy of a message: its recipients, and the delegates of absent ones. */
export function keysByAddress({ recipients }: Pick<FactsResponse, 'recipients'>): Map<string, RecipientKeys> {
  const delegates = recipients.flatMap(({ absent }) => absent?.readers ?? []);
  return new Map([...delegates, ...recipients].map((keys) => [keys.address, keys]));
}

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
