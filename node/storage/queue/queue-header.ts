/**
 * The header in front of every sealed mail of the outgoing queue, and how such a mail is named.
 *
 * A storage format (`v`): a field is only ever added. Where a mail goes is its envelope, never its header fields.
 */
import { hash } from 'node:crypto';
import type { Envelope, Zone } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { NoticeText } from '#domain/partners/notices/notice-template.ts';

/**
 * `dsn` and `notice` never lead to another report (RFC 3461 §6, RFC 3834 §2). `copy`: beside the one that the recipient gets;
 * when it cannot be delivered, an operator is alerted, since its sender knows nothing of it.
 */
export type QueuedKind = 'mail' | 'dsn' | 'notice' | 'copy';

export interface QueueHeader {
  readonly v: 1;
  readonly queueId: string;
  /** The received mail this one comes from. */
  readonly spoolId: string;
  readonly envelope: Envelope;
  readonly createdAtMs: number;
  /** Absent = `createdAtMs` and the lifetime of the settings. */
  readonly expiresAtMs?: number;
  /** Which side the mail is for; a fact for the trace, the mailer table decides the way. */
  readonly zone: Zone;
  readonly kind: QueuedKind;
  /** It leaves whatever the recipient's domain demands of TLS: it reports how that went (RFC 8460 §3). */
  readonly ignoresTlsDemands?: boolean;
  /** The checks that show its envelope sender to be forged, e.g. `SPF fail`: it is quarantined instead of bounced. */
  readonly forgedSender?: string;
  /** It came from outside, and SPF has not confirmed its envelope sender: it is quarantined if a filter rejects it. */
  readonly unverifiedSender?: true;
  /** Its sender asked for the full message in a bounce (RET=FULL), and that discloses nothing. */
  readonly returnsContent?: true;
  /** It begins on hold, as it was on the gateway that had it before. */
  readonly onHold?: true;
  readonly traceId: string;
  /** Of reports to the sender; absent = not known. */
  readonly language?: Language;
  /** The same, in the words of the sender's mail domain; absent = built in. */
  readonly reports?: ReportTexts;
  /** The mail domain that reports to the sender come from; absent: the gateway's own name. */
  readonly reportsFrom?: string;
  /** A mail server in a cloud has to do with it. */
  readonly cloud?: QueuedForCloud;
  /** It goes into a mailbox of a webmail server. */
  readonly webmail?: QueuedForWebmail;
  /** Queued when this one has been taken, once, whichever of several copies is. */
  readonly then?: readonly FollowingMail[];
}

export interface QueuedForWebmail {
  readonly server: string;
  /** Metadata sent to the server with the sealed message (node/partners/webmail/protocol/delivery.ts). */
  readonly delivery: object;
  /** Octets in front of the sealed mail: its header for reports to the sender, which no webmail server sees. */
  readonly headerBytes: number;
  /** Queue ids of the same mail for other webmail servers. */
  readonly beside?: readonly string[];
}

export interface FollowingMail {
  readonly header: QueueHeader;
  /** Base64. */
  readonly mail: string;
}

export interface QueuedForCloud {
  /** The server that sends it on to who has no mailbox in any of them; null: the gateway does. */
  readonly out: string | null;
  /** By place (domain/mail/cloud/loop-mark.ts). */
  readonly marks: Readonly<Record<string, string>>;
  /** A test: it goes to this server, also while no other mail is given back there. */
  readonly test?: {
    readonly server: string;
    /** What it is a test of (`routeDigest`): another way would show nothing. */
    readonly way: string;
  };
}

/** By language, what `send` may have to write. */
export type ReportTexts = Partial<
  Record<Language, Partial<Record<'failed' | 'delayed' | 'relayed', NoticeText>>>
>;

const RECIPIENTS_DIGEST_CHARS = 12; // 48 bits tell the groups of one mail apart; they are at most some thousand.
export const QUEUE_FILE_SUFFIX = '.sgf';
const QUEUE_ID = /^[A-Za-z0-9][A-Za-z0-9._-]{0,200}$/;

/**
 * Name of one copy of a mail: the same mail run again after a crash gives the same names, so nothing is queued twice.
 *
 * The recipients are part of it: when a newer policy groups them differently in the second run, a copy of the first
 * run must not pass for one with other recipients. That run can then send a copy twice, but never lose one.
 */
export function queueIdOf(spoolId: string, group: number, recipients: readonly string[]): string {
  const digest = hash('sha256', recipients.join('\n'));
  return `${spoolId}.${group}.${digest.slice(0, RECIPIENTS_DIGEST_CHARS)}`;
}

/** True for what may be a file name in the queue: no path, no hidden file. */
export function isQueueId(text: string): boolean {
  return QUEUE_ID.test(text);
}

export function queueFileOf(queueId: string): string {
  return `${queueId}${QUEUE_FILE_SUFFIX}`;
}

/** The id in a file name of the queue folder, or null when it is no queue file. */
export function queueIdOfFile(name: string): string | null {
  if (!name.endsWith(QUEUE_FILE_SUFFIX)) return null;
  const id = name.slice(0, -QUEUE_FILE_SUFFIX.length);
  return isQueueId(id) ? id : null;
}
