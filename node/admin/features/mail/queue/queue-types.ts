/** What waits to leave, and what is held, for the admin server. */
import type { DigestSettings } from '#domain/mail/held-digest.ts';
import type { HeldKind } from '#domain/mail/held-kind.ts';
import type { MailOutline } from '#domain/mail/mail-outline.ts';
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
  /** The next hop's last answer, or why the message has not been processed; empty before the first attempt. */
  readonly lastAnswer: string;
  /** The rules have not been applied to it yet. */
  readonly isUnprocessed?: true;
}

/** A message in the queue of some gateway. */
export interface QueuedRow extends QueueRow {
  /** Those who have not got it yet. */
  readonly waiting: readonly string[];
}

/** Which part of a list. */
export interface CursorRequest {
  /** A field of the row, with `-` before it for downwards; absent: oldest first. */
  readonly order?: string | undefined;
  /** `next` of the page before, in the same order; absent or null: the first page. */
  readonly after?: string | null | undefined;
  readonly limit: number;
}

export interface WaitingPage<Row> {
  readonly rows: readonly Row[];
  /** null: there are no more. */
  readonly next: string | null;
}

/** Whose mails a list of all gateways lacks, by the names of the gateways. */
export interface Gaps {
  /** They gave no answer: what they have is missing. */
  readonly silent: readonly string[];
  /** They are of an earlier version, which lists its oldest 500 only, and have more. `total` counts all. */
  readonly partial: readonly string[];
}

/** All that are given have to fit; texts anywhere, without case; empty and null: any. */
export interface QueuedQuery extends CursorRequest {
  /** Words, each in the id, an address or the last answer. */
  readonly search: string;
  /** `example.org`, or `.example.org` with all below it: somebody there waits for the mail. */
  readonly domain: string;
  readonly sender: string;
  readonly state: 'waiting' | 'stopped' | null;
  /** Only what this gateway has itself; absent: all. */
  readonly isHereOnly?: boolean | undefined;
}

/** What waits for one domain. */
export interface DomainQueue {
  readonly domain: string;
  readonly mails: number;
  readonly stopped: number;
  readonly oldestMs: number;
  /** Said to one of them last. */
  readonly lastAnswer: string;
}

export interface QueuedList<Row = QueuedRow> extends WaitingPage<Row> {
  /** How many fit. */
  readonly total: number;
  /** Of all that fit; those with most mails first. */
  readonly domains: readonly DomainQueue[];
  /** There are more domains than these. */
  readonly hasMoreDomains: boolean;
  /** Regardless of the filters: messages that cannot be listed, because the sending process has not read them yet. */
  readonly fresh: number;
}

/** Of all gateways. */
export interface QueuedEverywhere extends QueuedList<QueuedRow & { readonly gateway: string }>, Gaps {}

/** A mail, or its copy for some recipients, that waits for a key or a person before it goes on. */
export interface HeldRow {
  readonly holdId: string;
  readonly spoolId: string;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly sizeBytes: number;
  readonly reason: string;
  readonly heldAtMs: number;
  /** The rule that held it, which it may be let past; null: it waits for something else. */
  readonly rule: string | null;
  readonly kind: HeldKind;
  /** Whose rules decided; absent: nobody's. */
  readonly organisation?: string | undefined;
}

/** All that are given have to fit; texts anywhere, without case; empty and null: any. */
export interface HeldQuery extends CursorRequest {
  /** Words, each in the id, an address, the rule or the reason. */
  readonly search: string;
  readonly kind: HeldKind | null;
  readonly rule: string;
  readonly sender: string;
  readonly recipient: string;
  /** Held since then, or longer. */
  readonly beforeMs: number | null;
  /** Whose rules decided; absent: any. */
  readonly organisation?: string | undefined;
  /** Only what this gateway holds itself; absent: all. */
  readonly isHereOnly?: boolean | undefined;
}

export interface HeldList<Row = HeldRow> extends WaitingPage<Row> {
  /** How many fit. */
  readonly total: number;
  /** Of all that are held, whatever was asked. */
  readonly kinds: readonly { readonly kind: HeldKind; readonly mails: number; readonly oldestMs: number }[];
}

/** Of all gateways. */
export interface HeldEverywhere extends HeldList<HeldRow & { readonly gateway: string }>, Gaps {}

/**
 * `release`: decided anew. `pastRule`: without the rule that held it. `sendBack`: its sender gets a report. `drop`: for good,
 * nobody is notified.
 */
export const HELD_ACTIONS = ['release', 'pastRule', 'sendBack', 'drop'] as const;
export type HeldAct = (typeof HELD_ACTIONS)[number];
/** `giveBack`: its sender gets a report now. */
export const QUEUED_ACTIONS = ['retry', 'stop', 'remove', 'giveBack'] as const;
export type QueuedAction = (typeof QUEUED_ACTIONS)[number];

export interface ActionRequest {
  readonly act: HeldAct | QueuedAction;
  /** Of the held part, or of the copy in the queue. */
  readonly id: string;
  /** `sendBack`, `giveBack`: what the sender reads; empty: the gateway's own words. */
  readonly text?: string;
}

export const DOMAIN_ACTIONS = ['retry', 'stop', 'resume', 'remove', 'giveBack'] as const;

/** For everything that waits for somebody in a domain, on all gateways. Who is elsewhere is not concerned. */
export interface DomainActionRequest {
  readonly act: (typeof DOMAIN_ACTIONS)[number];
  /** `example.org`, or `.example.org` with all below it. */
  readonly domain: string;
  /** `giveBack`: what the senders read; empty: the last answer. */
  readonly text?: string | undefined;
}

/** The result of a command for a domain. */
export interface DomainActResult {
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

export interface ActEnd {
  readonly id: string;
  /** Why it was not done; null: it was. */
  readonly problem: string | null;
  /** Absent for `drop`, and when the message is on a gateway of an earlier version. */
  readonly outcome?: ReleaseOutcome | undefined;
}

/**
 * An id may be shortened to its beginning, or be the one of the mail; refused when several fit. Mails on other gateways are
 * acted on there; lists without `Everywhere` are of this one.
 */
export interface QueueService {
  list(): Promise<readonly QueuedRow[]>;
  queuedEverywhere(query: QueuedQuery): Promise<QueuedEverywhere>;
  /** By the settings of this gateway. */
  explainRoute(address: string): Promise<RouteExplanation>;
  actOnDomain(request: DomainActionRequest, by: Actor): Promise<DomainActResult>;
  held(): Promise<readonly HeldRow[]>;
  heldEverywhere(query: HeldQuery): Promise<HeldEverywhere>;
  outline(holdId: string): Promise<MailOutline>;
  /** Resolves when the change is on disk. A command for a queued message is rejected, with the reason, unless it took effect. */
  act(request: ActionRequest, by: Actor): Promise<ReleaseOutcome | undefined>;
  /** The daily mail about held mails; null: there is none. */
  digest(): Promise<DigestSettings | null>;
  setDigest(settings: DigestSettings | null, by: Actor): Promise<void>;
  /** What is refused does not stop the others. */
  actOnMany(
    request: Omit<ActionRequest, 'id'> & { readonly ids: readonly string[] },
    by: Actor,
  ): Promise<ActEnd[]>;
}
