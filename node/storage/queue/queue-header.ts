/**
 * The header of every sealed message in the outgoing queue, and the naming of queue files.
 *
 * A storage format (`v`): fields may only be added. A message is routed by its envelope, never by its header fields.
 */
import { hash } from 'node:crypto';
import type { BrowserLocale, Envelope, Zone } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { NoticeText } from '#domain/partners/notices/notice-template.ts';
import type { VerifiedTlsLevel } from '#domain/policy/facts.ts';

/**
 * `dsn` and `notice` never cause another report (RFC 3461 §6, RFC 3834 §2). `copy` is an additional copy of a message.
 * If it is undeliverable an operator is alerted, since the sender does not know about it.
 */
export type QueuedKind = 'mail' | 'dsn' | 'notice' | 'copy';

export interface QueueHeader {
  readonly v: 1;
  readonly queueId: string;
  /** The received message that this one derives from. */
  readonly spoolId: string;
  readonly envelope: Envelope;
  readonly createdAtMs: number;
  /** Defaults to `createdAtMs` plus the configured lifetime. */
  readonly expiresAtMs?: number;
  /** The side that the message is for. Used in the trace; the mailer table decides the route. */
  readonly zone: Zone;
  readonly kind: QueuedKind;
  /** The named route that a rule chose. The message waits while the gateway has no route of that name. */
  readonly route?: string;
  /** Sent regardless of the recipient domain's TLS policy, because it is a TLS report (RFC 8460 §3). */
  readonly ignoresTlsDemands?: boolean;
  /** The `tls` method has failed for its message, so a route that is approved for that method must have a valid certificate. */
  readonly verifiesApprovedRoute?: true;
  /** Set by the rules' `tls` method: the message may go only to a server that is authenticated at this level. */
  readonly tls?: {
    readonly level: VerifiedTlsLevel;
    readonly requireTls: boolean;
    /** Only a precautionary rule asks for it: the message is retried like any other, and takes no other method. */
    readonly isPrecaution?: true;
  };
  /** The checks that show its envelope sender to be forged, e.g. `SPF fail`: it is quarantined instead of bounced. */
  readonly forgedSender?: string;
  /** It came from outside, and SPF has not confirmed its envelope sender: it is quarantined if a filter rejects it. */
  readonly unverifiedSender?: true;
  /** Its sender asked for the full message in a bounce (RET=FULL), and that discloses nothing. */
  readonly returnsContent?: true;
  /** The IDs of the certificates or OpenPGP keys that it is encrypted to, such as `smime/<SHA-256>`. */
  readonly encryptedTo?: readonly string[];
  /** Its size before the gateway encrypted it. Absent if it did not. */
  readonly unencryptedBytes?: number;
  /** Starts on hold, as it was on the gateway that had it before. */
  readonly onHold?: true;
  /** Its sender has had a delay notification, before it was queued here. */
  readonly delayNotified?: true;
  /** Its bounce starts on hold. */
  readonly holdsBounce?: true;
  /** For a bounce of a message from inside: what is reported to the responsible persons if the bounce is undeliverable too. */
  readonly bounceOf?:
    | {
        readonly recipients: readonly string[];
        readonly receivedAtMs: number;
        /** For an outside server's bounce: the spool ID of the message that it claims to be about. */
        readonly originalId?: string | undefined;
      }
    | undefined;
  /** A notice that is not kept if it cannot be delivered. */
  readonly isDispensable?: true;
  /**
   * A report or notice follows its recipient's name change, unless this is `never`. With `successor` it also goes to a
   * leaver's successor, so it must hold nothing that is for its recipient alone (forwarding-file.ts).
   */
  readonly forwarding?: 'successor' | 'never';
  readonly traceId: string;
  /** The language for reports to the sender, if known. */
  readonly language?: Language;
  /** Set if a mailbox or a rule passes an external sender's message on to an external address. Reports go back to this zone. */
  readonly passedOnFrom?: QueueHeader['zone'];
  /** Set if the sender is an external user who wrote the message in a browser. A release does not change `sentAtMs`. */
  readonly browserAuthor?: BrowserLocale & { readonly sentAtMs: number };
  /** The sender domain's custom texts for those reports. Defaults to the built-in ones. */
  readonly reports?: ReportTexts;
  /** The mail domain that reports to the sender come from. Defaults to the gateway's own name. */
  readonly reportsFrom?: string;
  /** For a notification: the header fields, in base64, of the sender's own message, which reports quote instead. */
  readonly reportsOn?: string;
  /** Set if a cloud mail server is involved. */
  readonly cloud?: QueuedForCloud;
  /** Set if the message is for a mailbox on a webmail server. */
  readonly webmail?: QueuedForWebmail;
  /** Set if the sender gets proofs of delivery. */
  readonly proof?: QueuedProof;
  /** Messages to queue once this one is accepted. They are queued only once, whichever copy is accepted. */
  readonly then?: readonly FollowUpMessage[];
}

export interface QueuedForWebmail {
  readonly server: string;
  /** Metadata sent to the server with the sealed message (node/partners/webmail/protocol/delivery.ts). */
  readonly delivery: object;
  /** The length of the header that precedes the sealed message. It is for reports to the sender; no webmail server sees it. */
  readonly headerBytes: number;
  /** The queue ids of the same message for other webmail servers. */
  readonly beside?: readonly string[];
}

interface QueuedProof {
  /** The prefix of the ids of its proof requests (proof-requests.ts). */
  readonly id: string;
  /** Sealed to `protect`. */
  readonly evidence: string;
  /** The addresses whose delivery is to be proved. */
  readonly recipients: readonly string[];
  /** Set on the notification about a webmail message. `send` adds the time when it has stored that message. */
  readonly mailbox?: { readonly storedAtMs?: number };
}

export interface FollowUpMessage {
  readonly header: QueueHeader;
  /** Base64. */
  readonly mail: string;
}

export interface QueuedForCloud {
  /** The cloud server that relays to recipients without a cloud mailbox, or null if the gateway does. */
  readonly out: string | null;
  /** Loop marks, keyed by `<direction>/<server>` (domain/mail/cloud/loop-mark.ts). */
  readonly marks: Readonly<Record<string, string>>;
  /** A test message. It goes to this server even while other mail is not returned there. */
  readonly test?: {
    readonly server: string;
    /** The `routeDigest` of the route under test. Delivery by another route would prove nothing. */
    readonly way: string;
  };
}

/** The texts that `send` may need for reports, by language. */
export type ReportTexts = Partial<
  Record<Language, Partial<Record<'failed' | 'delayed' | 'relayed', NoticeText>>>
>;

const RECIPIENTS_DIGEST_CHARS = 12; // 48 bits distinguish a message's recipient groups, of which there are at most a few thousand.
export const QUEUE_FILE_SUFFIX = '.sgf';
const QUEUE_ID = /^[A-Za-z0-9][A-Za-z0-9._-]{0,200}$/;

/**
 * The id of one copy of a message. It is deterministic, so reprocessing after a crash queues nothing twice.
 *
 * It covers the recipients because a newer policy may group them differently on the second run, and a copy from the
 * first run must not be mistaken for one with other recipients. Such a run can send a copy twice, but never lose one.
 *
 * `variant` distinguishes copies for the same recipients. The last part depends on the recipients alone, which is how a
 * gateway that takes the message over recognises their copy (node/cluster/shadow/owner/operator-actions.ts).
 */
export function buildQueueId(
  spoolId: string,
  group: number,
  recipients: readonly string[],
  variant: readonly string[] = [],
): string {
  const variantSuffix = variant.length > 0 ? `-${namesDigest(variant)}` : '';
  return `${spoolId}.${group}${variantSuffix}.${namesDigest(recipients)}`;
}

/** The part of a queue id that stays the same when some of the entry's recipients are finished. */
export const queueIdGroup = (queueId: string): string => queueId.slice(0, queueId.lastIndexOf('.'));

/** The last part of a delay notification's id, after that of the queue entry or the spooled message. */
export const DELAY_NOTICE_SERIAL = 'd';

export const isDelayNoticeId = (id: string): boolean =>
  id.endsWith(`.${DELAY_NOTICE_SERIAL}`) && isQueueId(id);

export const namesDigest = (names: readonly string[]): string =>
  hash('sha256', names.join('\n')).slice(0, RECIPIENTS_DIGEST_CHARS);

/**
 * The stored envelope asks for REQUIRETLS, so that a version that does not know the binding bounces the message rather than
 * sending it unverified. `withSenderEnvelope` undoes that.
 *
 * A later server's bounce takes a path that nobody has verified, so it must not quote the content (RFC 8689 §5).
 */
export function bindToTls(header: QueueHeader, level: VerifiedTlsLevel, isPrecaution?: true): QueueHeader {
  const { ignoresTlsDemands: _, envelope, ...rest } = header;
  return {
    ...rest,
    envelope: { ...envelope, requireTls: true, dsn: { ...envelope.dsn, ret: 'HDRS' } },
    tls: { level, requireTls: envelope.requireTls, ...(isPrecaution && { isPrecaution }) },
  };
}

export const withSenderEnvelope = (header: QueueHeader): QueueHeader =>
  header.tls ? { ...header, envelope: { ...header.envelope, requireTls: header.tls.requireTls } } : header;

/** Whether the text is safe as a queue file name: not a path or a hidden file. */
export function isQueueId(text: string): boolean {
  return QUEUE_ID.test(text);
}

export function queueFileName(queueId: string): string {
  return `${queueId}${QUEUE_FILE_SUFFIX}`;
}

/** The queue id in a file name, or null if it is not a queue file. */
export function parseQueueFileName(name: string): string | null {
  if (!name.endsWith(QUEUE_FILE_SUFFIX)) return null;
  const id = name.slice(0, -QUEUE_FILE_SUFFIX.length);
  return isQueueId(id) ? id : null;
}
