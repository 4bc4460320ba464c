/**
 * What the line did with one mail: the trace record of `protect`.
 *
 * Holds addresses, names of rules, reasons; never a subject, a body or a key.
 */

import type { Envelope, Zone } from '#domain/formats/smtp/envelope.ts';
import type { HeldRecipient, OutgoingMail, ProtectedMail, ReturnedRecipient } from '#domain/mail/stages.ts';
import { NO_PROTECTION, type Verdict } from '#domain/mail/verdict.ts';
import type { CheckResults } from '#domain/policy/mail-authentication.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { DecidingBook } from './requests.ts';

export interface RecipientReport {
  readonly recipient: string;
  readonly rule: string | null;
  /** The rule book that decided; absent: none did. */
  readonly ruleBook?: DecidingBook;
  readonly reasons: readonly string[];
  /** The same reasons as codes; absent where the rules did not decide. */
  readonly reasonCodes?: readonly Reason[];
  readonly end: 'delivered' | 'deleted' | 'hold' | 'back-to-sender';
  /** Failure or hold reason; empty when delivered. */
  readonly why: string;
  /** The copies that were queued for it. */
  readonly copies: readonly {
    readonly queueId: string;
    readonly deliverTo: string;
    readonly protection: string;
  }[];
}

export interface MailReport {
  readonly spoolId: string;
  readonly messageId: string;
  readonly sender: string | null;
  readonly sizeBytes: number;
  /** Where it came from; absent: the line did not get through with it. */
  readonly zone?: Zone;
  /**
   * Log position the decision was made under, and of the rule book for the whole mail. With `position` and the `ruleBook` of a
   * recipient the decision about him can be replayed.
   */
  readonly position: string;
  readonly ruleBookPosition: string;
  readonly verdict: Verdict;
  /** What SPF, DKIM, DMARC and ARC said; absent: nothing was checked. */
  readonly checks?: CheckResults;
  readonly recipients: readonly RecipientReport[];
  /** Queue ids of what was made beside the recipients' copies: reports to the sender. Absent: none. */
  readonly reports?: readonly string[];
  /** Stages in order with the time each took, microseconds. */
  readonly stages: readonly { readonly stage: string; readonly us: number }[];
}

/** The report for a message that is quarantined for all recipients before any rule has been applied. `envelope`: null if unreadable. */
export function quarantineReport(
  spoolId: string,
  envelope: Envelope | null,
  sizeBytes: number,
  reason: string,
): MailReport {
  const outcome = { rule: null, reasons: [reason], end: 'hold', why: reason, copies: [] } as const;
  return {
    spoolId,
    messageId: '',
    sender: envelope?.sender ?? null,
    sizeBytes,
    position: '',
    ruleBookPosition: '',
    verdict: NO_PROTECTION,
    recipients: (envelope?.recipients ?? []).map(({ address }) => ({ recipient: address, ...outcome })),
    stages: [],
  };
}

export interface RecipientResult {
  readonly held: HeldRecipient | undefined;
  readonly returned: ReturnedRecipient | undefined;
  /** The copies that were planned for this recipient, in their order. */
  readonly copies: readonly OutgoingMail[];
}

/** What became of a mail for each of its recipients, gathered in one pass over its copies. */
export function recipientResults(
  mail: Pick<ProtectedMail, 'outgoing' | 'held' | 'returned'>,
): (address: string) => RecipientResult {
  const held = Map.groupBy(mail.held, ({ recipient }) => recipient.address);
  const returned = Map.groupBy(mail.returned, ({ recipient }) => recipient.address);
  const copies = new Map<string, OutgoingMail[]>();
  for (const copy of mail.outgoing)
    for (const address of new Set(copy.plannedFor))
      copies.set(address, [...(copies.get(address) ?? []), copy]);
  return (address) => ({
    held: held.get(address)?.[0],
    returned: returned.get(address)?.[0],
    copies: copies.get(address) ?? [],
  });
}
