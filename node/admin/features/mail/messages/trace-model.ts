/**
 * What the journals of `receive`, `protect` and `send` say about one mail, folded into its story. Pure.
 *
 * Addresses, rules, reasons and answers of servers; never a subject or a body.
 */

import type { Verdict } from '#domain/mail/verdict.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { MailboxRecord } from './trace-records.ts';

/** held, returned and sending win over sent: a row shows what is worth a look. */
export const MAIL_STATES = ['in-line', 'held', 'returned', 'sending', 'sent', 'deleted'] as const;
export type MailState = (typeof MAIL_STATES)[number];

export interface DeliveryAttempt {
  readonly atMs: number;
  readonly host: string;
  /** The server's last answer, or why there was none. */
  readonly answer: string;
  /** The last three are what an operator did: nobody was asked to take it. */
  readonly outcome: 'delivered' | 'deferred' | 'failed' | 'deleted' | 'stopped' | 'resumed';
  readonly tls: string;
  /** `operator/<id>` or `cli`, and why; empty of a server's answer. */
  readonly by: string;
  readonly reason: string;
}

export interface CopyTrace {
  readonly queueId: string;
  readonly deliverTo: string;
  /** `S/MIME, encrypted and signed`, as the line wrote it. */
  readonly protection: string;
  readonly attempts: readonly DeliveryAttempt[];
}

/** What an operator did with the mail while it was held. */
export interface HeldAct {
  readonly atMs: number;
  readonly act: 'released' | 'released-past-rule' | 'returned' | 'dropped';
  readonly by: string;
  readonly reason: string;
}

/** What became of the mail in the recipient's mailbox in webmail; `announced`: the recipient was notified by email. */
export interface MailboxMark {
  readonly atMs: number;
  readonly act: 'announced' | MailboxRecord['act'];
}

export interface RecipientTrace {
  readonly recipient: string;
  /** When it was decided for this recipient. Absent: at the time of the whole decision. */
  readonly atMs?: number | undefined;
  readonly rule: string | null;
  /** That decided: for which organisation, and the log position of its publication. Absent: of an older version, or none. */
  readonly ruleBook?: { readonly organisation: string; readonly position: string } | undefined;
  readonly reasons: readonly string[];
  /** The same reasons as codes. Absent in traces of earlier versions and where the rules did not decide. */
  readonly reasonCodes?: readonly Reason[] | undefined;
  readonly end: 'delivered' | 'deleted' | 'hold' | 'back-to-sender';
  readonly why: string;
  readonly copies: readonly CopyTrace[];
  readonly acts: readonly HeldAct[];
  /** Oldest first; absent: it did not go to webmail. */
  readonly mailbox?: readonly MailboxMark[];
}

export interface MailTrace {
  readonly spoolId: string;
  readonly atMs: number;
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly messageId: string;
  readonly sizeBytes: number;
  readonly session: {
    readonly zone: 'inside' | 'outside';
    readonly listener: string;
    readonly peerAddress: string;
    readonly helo: string;
    readonly tls: string;
    /** The device that proved itself, and by what; null: none. */
    readonly device: { readonly name: string; readonly provenBy: string } | null;
    /** The mail server in the cloud that is proven to have sent it. */
    readonly cloud?: string;
  } | null;
  /** What the line decided; null while the mail waits for it. */
  readonly decision: {
    readonly atMs: number;
    /** Log position of the facts and of the rule book that were used. */
    readonly position: string;
    readonly ruleBookPosition: string;
    readonly verdict: Verdict;
    /** Results of the checks of mail from outside, in the words of the standard; null: nothing was checked. */
    readonly checks: Readonly<Record<'spf' | 'dkim' | 'dmarc' | 'arc', string>> | null;
    readonly stages: readonly { readonly stage: string; readonly us: number }[];
    readonly recipients: readonly RecipientTrace[];
  } | null;
  /** Reports about it to its sender (RFC 3464), and how they travelled. */
  readonly reports: readonly {
    readonly queueId: string;
    readonly recipients: readonly string[];
    readonly attempts: readonly DeliveryAttempt[];
  }[];
  /** Who had the decision replayed. */
  readonly looks: readonly { readonly atMs: number; readonly by: string }[];
  readonly state: MailState;
}

/** A line of the list. */
export interface MailRow {
  readonly spoolId: string;
  readonly atMs: number;
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly zone: 'inside' | 'outside' | null;
  readonly sizeBytes: number;
  readonly state: MailState;
  /** The different protections its copies left with. */
  readonly protections: readonly string[];
  /** What protected it when it came in; null while the line has not looked. */
  readonly verdict: ListedVerdict | null;
  /** What became of it in each mailbox in webmail; absent: it went to none. */
  readonly mailboxes?: readonly (readonly MailboxMark[])[];
}

interface ListedVerdict extends Pick<Verdict, 'signature' | 'encryption' | 'writtenIn'> {
  /** The signature is intact, but covers only the ciphertext. */
  readonly signedAround?: true;
  /** The signature is intact, but the revocation status of its certificate could not be checked. */
  readonly revocationUnknown?: true;
}

function stateOfRecipient(r: RecipientTrace): MailState {
  if (r.end === 'hold') return r.acts.some(({ act }) => act === 'dropped') ? 'deleted' : 'held';
  if (r.end === 'back-to-sender') return 'returned';
  if (r.end === 'deleted') return 'deleted';
  const last = r.copies.map((copy) => copy.attempts.at(-1)?.outcome ?? 'waiting');
  if (last.includes('failed')) return 'returned';
  if (last.includes('stopped')) return 'held';
  if (last.length > 0 && last.every((outcome) => outcome === 'deleted')) return 'deleted';
  return last.every((outcome) => outcome === 'delivered' || outcome === 'deleted') ? 'sent' : 'sending';
}

export function stateOf(decision: MailTrace['decision']): MailState {
  if (decision === null) return 'in-line';
  const states = new Set(decision.recipients.map(stateOfRecipient));
  return MAIL_STATES.find((state) => states.has(state)) ?? 'deleted';
}

/** Why it was not delivered. Traces record a rule's `backToSender` under the same code as a message that matches no rule. */
export const causeOf = ({ rule, why }: Pick<RecipientTrace, 'rule' | 'why'>): string =>
  rule !== null && why === 'no-rule-matches' ? 'bounced-by-rule' : why;

export function rowOf(mail: MailTrace): MailRow {
  const copies = mail.decision?.recipients.flatMap((r) => r.copies) ?? [];
  const verdict = mail.decision?.verdict;
  const mailboxes = mail.decision?.recipients.flatMap(({ mailbox }) => (mailbox ? [mailbox] : [])) ?? [];
  return {
    spoolId: mail.spoolId,
    atMs: mail.atMs,
    sender: mail.sender,
    recipients: mail.recipients,
    zone: mail.session?.zone ?? null,
    sizeBytes: mail.sizeBytes,
    state: mail.state,
    protections: [...new Set(copies.map((copy) => copy.protection))],
    verdict: verdict
      ? {
          signature: verdict.signature,
          encryption: verdict.encryption,
          ...(verdict.problem === 'around-encryption' && { signedAround: true }),
          ...(verdict.problem === 'revocation-unknown' && { revocationUnknown: true }),
          ...(verdict.writtenIn && { writtenIn: verdict.writtenIn }),
        }
      : null,
    ...(mailboxes.length > 0 && { mailboxes }),
  };
}
