/** Queued and quarantined messages in the admin API. */

import type { QuarantineAction, QueueAction } from '#domain/mail/action-spellings.ts';
import type { MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import type { DigestSettings } from '#domain/mail/quarantine/quarantine-digest.ts';
import type { QuarantineKind } from '#domain/mail/quarantine/quarantine-kind.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { RouteExplanation } from '#node/mail/routing/explain-route.ts';
import type { CommandResult } from '#node/storage/queue/queue-command.ts';

export interface QueueRow {
  readonly queueId: string;
  readonly spoolId: string;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly queuedAtMs: number;
  readonly attempts: number;
  readonly nextAttemptMs: number | null;
  /** The next hop's last reply, or why the message has not been processed; empty before the first attempt. */
  readonly lastAnswer: string;
  /** The named route that a rule chose. */
  readonly route?: string;
  /** The IDs of the certificates or OpenPGP keys that it is encrypted to. Absent if an earlier version queued it. */
  readonly encryptedTo?: readonly string[];
  /** The rules have not been applied to it yet. */
  readonly isUnprocessed?: true;
}

/** A message in a gateway's queue. */
export interface QueuedRow extends QueueRow {
  /** Recipients whose delivery is still pending. */
  readonly waiting: readonly string[];
}

/** Selects a page of a list. */
export interface CursorRequest {
  /** A row field, prefixed with `-` for descending order. The default is oldest first. */
  readonly order?: string | undefined;
  /** `next` from the previous page, with the same order. Absent or null for the first page. */
  readonly after?: string | null | undefined;
  readonly limit: number;
}

export interface CursorPage<Row> {
  readonly rows: readonly Row[];
  /** The cursor for the next page; null on the last page. */
  readonly next: string | null;
}

/** Names of the gateways whose messages are missing from a cluster-wide list. */
export interface MissingGateways {
  /** Gateways that did not respond. */
  readonly silent: readonly string[];
  /** Gateways running an earlier version, which list only their oldest 500 messages and have more. `total` counts all. */
  readonly partial: readonly string[];
}

/** How a cluster-wide list is spread over the gateways. */
export interface GatewayTotals {
  /** For each other gateway that responded: its matching messages, and those that it cannot list yet. */
  readonly otherGateways: readonly {
    readonly name: string;
    readonly total: number;
    readonly unread: number;
  }[];
}

/** All filters must match. Text filters are case-insensitive substrings; empty or null matches anything. */
export interface QueuedQuery extends CursorRequest {
  /** Words, each of which must occur in the ID, an address or the last reply, or be one of `encryptedTo`. */
  readonly search: string;
  /** The domain of a pending recipient: `example.org`, or `.example.org` to include subdomains. */
  readonly domain: string;
  readonly sender: string;
  readonly state: 'waiting' | 'stopped' | null;
  /** Restricts the list to this gateway. */
  readonly isHereOnly?: boolean | undefined;
}

/** The queued messages for one domain. */
export interface DomainQueue {
  readonly domain: string;
  /** The number of messages, of which `stopped` are on hold. */
  readonly mails: number;
  readonly stopped: number;
  readonly oldestMs: number;
  /** How many are younger than 1, 4 and 24 hours, and older; each counts once. Absent if a gateway of an earlier version has any. */
  readonly ages?: readonly number[] | undefined;
  /** The most recent server reply to one of these messages. */
  readonly lastAnswer: string;
}

export interface QueuedList<Row = QueuedRow> extends CursorPage<Row> {
  /** Number of matching messages. */
  readonly total: number;
  /** The domains of all matching messages, those with the most messages first. */
  readonly domains: readonly DomainQueue[];
  /** Whether `domains` is truncated. */
  readonly hasMoreDomains: boolean;
  /** Regardless of the filters: messages that cannot be listed, because the sending process has not read them yet. */
  readonly fresh: number;
}

/** The queues of all gateways. */
export interface ClusterQueueList
  extends QueuedList<QueuedRow & { readonly gateway: string }>,
    MissingGateways,
    GatewayTotals {}

/** A quarantined message, or its copy for some recipients, waiting for a key or an operator. */
export interface QuarantineRow {
  readonly holdId: string;
  readonly spoolId: string;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly sizeBytes: number;
  readonly reason: string;
  readonly heldAtMs: number;
  /** The rule that quarantined it, which can be bypassed on release. Null if it was quarantined for another reason. */
  readonly rule: string | null;
  readonly kind: QuarantineKind;
  /** What a content rule or a virus scanner found, together with the reason, in English. Never the matched text. */
  readonly finding?: string;
  /** The same as a code with parameters, for translation. */
  readonly findingCode?: Reason;
  /** The organisation whose rules applied, if any. */
  readonly organisation?: string | undefined;
}

/** All filters must match. Text filters are case-insensitive substrings; empty or null matches anything. */
export interface QuarantineQuery extends CursorRequest {
  /** Words, each of which must occur in the ID, an address, the rule, the reason or the finding. */
  readonly search: string;
  readonly kind: QuarantineKind | null;
  readonly rule: string;
  readonly sender: string;
  readonly recipient: string;
  /** Only messages quarantined at or before this time. */
  readonly beforeMs: number | null;
  /** Only messages to which this organisation's rules applied. */
  readonly organisation?: string | undefined;
  /** Restricts the list to this gateway. */
  readonly isHereOnly?: boolean | undefined;
}

export interface QuarantineList<Row = QuarantineRow> extends CursorPage<Row> {
  /** Number of matching messages. */
  readonly total: number;
  /** Counts for the whole quarantine, regardless of the filters. */
  readonly kinds: readonly {
    readonly kind: QuarantineKind;
    /** The number of messages. */
    readonly mails: number;
    readonly oldestMs: number;
  }[];
}

/** The quarantine of all gateways. */
export interface ClusterQuarantineList
  extends QuarantineList<QuarantineRow & { readonly gateway: string }>,
    MissingGateways,
    GatewayTotals {}

/** A single message on hold is released by a retry. */
export type QueuedMessageAction = Exclude<QueueAction, 'release'>;

type LocatedAction =
  | { readonly location: 'queue'; readonly action: QueuedMessageAction }
  | { readonly location: 'quarantine'; readonly action: QuarantineAction };

export type MessageCommand = LocatedAction & {
  /** For `bounce`, the text for the sender. If empty, the default text is used. */
  readonly text?: string | undefined;
  /** For `retry`: reject an undeliverable message, which is in the queue and also in quarantine. */
  readonly preserveQuarantine?: boolean;
};

export type ActionRequest = MessageCommand & {
  /** The ID of the quarantined part or the queued copy. */
  readonly id: string;
};

/** A command for all messages queued for a domain, on all gateways. Recipients in other domains are unaffected. */
export interface DomainActionRequest {
  readonly action: QueueAction;
  /** `example.org`, or `.example.org` to include subdomains. */
  readonly domain: string;
  /** For `bounce`, the text for the sender. If empty, the last server reply is used. */
  readonly text?: string | undefined;
}

/** The result of a command for a domain. */
export interface DomainActionResult {
  /** The number of messages with each outcome. `in-progress`: the command applies unless the running delivery attempt succeeds. */
  readonly messages: CommandResult;
  /** Gateways that have accepted the command but not reported its result. */
  readonly unconfirmed: readonly string[];
  /** Gateways that did not respond. */
  readonly silent: readonly string[];
}

/** Where a quarantined message went after it had been processed again. */
export interface ReleaseOutcome {
  /** The least favourable among its recipients. `pending`: the request is on disk, but has not been processed yet. */
  readonly end: 'queued' | 'quarantined' | 'bounced' | 'deleted' | 'pending';
  /** The rule that decided. */
  readonly rule: string | null;
  /** Why it was not queued; empty when it was. */
  readonly why: string;
}

export interface ActionResult {
  readonly id: string;
  /** Why the action failed; null on success. */
  readonly problem: string | null;
  /** Absent for `drop`, and when the message is on a gateway of an earlier version. */
  readonly outcome?: ReleaseOutcome | undefined;
}

/**
 * An ID may be a prefix or the message's spool ID, and is rejected if it is ambiguous. Actions run on the gateway that
 * has the message. Lists without `Everywhere` cover only this gateway.
 */
export interface QueueService {
  list(): Promise<readonly QueuedRow[]>;
  listQueuedEverywhere(query: QueuedQuery): Promise<ClusterQueueList>;
  /** Uses this gateway's settings. */
  explainRoute(address: string, via?: string): Promise<RouteExplanation>;
  actOnDomain(request: DomainActionRequest, actor: Actor): Promise<DomainActionResult>;
  /** This gateway's quarantined messages. */
  listQuarantined(): Promise<readonly QuarantineRow[]>;
  listQuarantinedEverywhere(query: QuarantineQuery): Promise<ClusterQuarantineList>;
  outline(holdId: string): Promise<MessageOutline>;
  /** Takes a full ID, and records the preview first. */
  preview(holdId: string, actor: Actor): Promise<MessagePreview>;
  /** Resolves when the change is on disk. A command for a queued message is rejected, with the reason, unless it took effect. */
  act(request: ActionRequest, actor: Actor): Promise<ReleaseOutcome | undefined>;
  /** The settings of the daily quarantine digest; null if it is off. */
  digest(): Promise<DigestSettings | null>;
  setDigest(settings: DigestSettings | null, actor: Actor): Promise<void>;
  /** A failure for one message does not stop the others. */
  actOnMany(
    request: MessageCommand & { readonly ids: readonly string[] },
    actor: Actor,
  ): Promise<ActionResult[]>;
}
