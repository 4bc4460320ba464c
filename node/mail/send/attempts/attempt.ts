/**
 * One round of a mail: its waiting recipients, tried once at each of their destinations. Pure but for its own fields.
 */

import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import { type DestinationSpec, ignoringTlsPolicy, type RouteOf } from '#node/mail/routing/mailer-table.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import type { Cancellation, QueuedState, RecipientState } from '#node/storage/queue/queue-state.ts';

export interface Attempt {
  readonly queueId: string;
  readonly header: QueueHeader;
  /** Of the recipient who is given up first. */
  expiresAtMs: number;
  /** In the order of the envelope. */
  readonly recipients: RecipientState[];
  /** With this round; one in which the destination was left alone counts, so that waits grow. */
  attempts: number;
  readonly delayNotified: boolean;
  openJobs: number;
  /** The destination that could not be reached, and until when it is left alone. */
  unreachable: { readonly key: string; readonly untilMs: number } | null;
  /** Why it waits. */
  lastAnswer: string;
  unreadable: boolean;
  /** Somebody was given an answer in this round. */
  isTried: boolean;
  /** Rejected recipients that cannot be bounced: it is a report itself, or its sender is forged. */
  readonly kept: Set<number>;
  /** A filter has rejected it in this round, and its sender is unverified. */
  isFiltered: boolean;
  /** On hold by order of an operator. */
  held: boolean;
  /** Carried out when the round ends. */
  cancellations: readonly Cancellation[];
  /** One for each job: takes the job back from its destination, unless it has begun. */
  readonly withdrawals: (() => void)[];
}

export function newAttempt(header: QueueHeader, known: QueuedState | null, lifetimeMs: number): Attempt {
  return {
    queueId: header.queueId,
    header,
    expiresAtMs: known?.expiresAtMs ?? header.expiresAtMs ?? header.createdAtMs + lifetimeMs,
    recipients: header.envelope.recipients.map(
      (recipient, index) =>
        known?.recipients[index] ?? { address: recipient.address, state: 'waiting', answer: '' },
    ),
    attempts: (known?.attempts ?? 0) + 1,
    delayNotified: known?.delayTold ?? false, // legacy name
    openJobs: 0,
    unreachable: null,
    lastAnswer: known?.lastAnswer ?? '',
    unreadable: false,
    isTried: false,
    kept: new Set(),
    isFiltered: false,
    held: known?.held ?? header.onHold ?? false,
    cancellations: known?.cancellations ?? [],
    withdrawals: [],
  };
}

/** True when no further delivery may begin in this round. */
export const isCancelledOrHeld = (attempt: Attempt): boolean =>
  attempt.held || attempt.cancellations.length > 0;

/** Indices of the recipients that are neither delivered nor failed. */
export function waitingOf(attempt: Attempt): number[] {
  return attempt.recipients.flatMap((recipient, index) => (recipient.state === 'waiting' ? [index] : []));
}

export function recipientAt(attempt: Attempt, index: number): EnvelopeRecipient {
  return attempt.header.envelope.recipients[index] as EnvelopeRecipient;
}

const STATES = { accepted: 'delivered', refused: 'failed', later: 'waiting' } as const;

export function recordResult(attempt: Attempt, index: number, result: DeliveryResult): void {
  const { nextHop } = result;
  const address = recipientAt(attempt, index).address;
  attempt.recipients[index] = {
    address,
    state: STATES[result.outcome],
    answer: result.text,
    ...(nextHop && { nextHop }),
  };
  if (result.outcome === 'later') attempt.lastAnswer = result.text;
}

/** The record for the journal. */
export function stateAfter(
  attempt: Attempt,
  change: Pick<QueuedState, 'nextAtMs' | 'held' | 'heldUntilMs'> & Pick<Attempt, 'delayNotified'>,
): QueuedState {
  const { header } = attempt;
  const others = othersOf(header);
  return {
    queueId: attempt.queueId,
    spoolId: header.spoolId,
    traceId: header.traceId,
    kind: header.kind,
    sender: header.envelope.sender,
    queuedAtMs: header.createdAtMs,
    expiresAtMs: attempt.expiresAtMs,
    attempts: attempt.attempts,
    nextAtMs: change.nextAtMs,
    held: change.held || attempt.held,
    ...(change.heldUntilMs === undefined ? {} : { heldUntilMs: change.heldUntilMs }),
    delayTold: change.delayNotified, // legacy name
    unreachable: attempt.unreachable?.key ?? null,
    recipients: attempt.recipients,
    lastAnswer: attempt.lastAnswer,
    ...(others.length > 0 && { asksFor: others }),
    ...(attempt.cancellations.length > 0 && { cancellations: attempt.cancellations }),
  };
}

/** The record for the journal while the round is in progress. An attempt counts once it has had a reply. */
export function stateDuring(attempt: Attempt, nowMs: number): QueuedState {
  const state = stateAfter(attempt, { nextAtMs: nowMs, held: false, delayNotified: attempt.delayNotified });
  return attempt.isTried ? state : { ...state, attempts: attempt.attempts - 1 };
}

/** What follows it is queued once, and copies beside it change what it is: that may have been weeks ago. */
const othersOf = ({ then = [], webmail }: QueueHeader): string[] => [
  ...then.map(({ header }) => header.queueId),
  ...(webmail?.beside ?? []),
];

/** The record of a mail whose header cannot be read: it is held, so that an operator sees it. */
export function unknownState(queueId: string, nowMs: number, lifetimeMs: number): QueuedState {
  return {
    queueId,
    spoolId: '',
    traceId: '',
    kind: 'mail',
    sender: null,
    queuedAtMs: nowMs,
    expiresAtMs: nowMs + lifetimeMs,
    attempts: 0,
    nextAtMs: nowMs,
    held: true,
    delayTold: false, // legacy name
    unreachable: null,
    recipients: [],
    lastAnswer: '',
  };
}

export interface Group {
  readonly spec: DestinationSpec;
  readonly indices: number[];
}

/** The recipients that a round still waits for, by their destination. */
export function groupsOf(attempt: Attempt, routeOf: RouteOf): Group[] {
  const groups = new Map<string, Group>();
  for (const index of waitingOf(attempt)) {
    const { address, comesBack } = recipientAt(attempt, index);
    const routed = routeOf(address, attempt.header.envelope.requireTls, comesBack, attempt.header);
    const spec = attempt.header.ignoresTlsDemands ? ignoringTlsPolicy(routed) : routed;
    const group = groups.get(spec.key) ?? { spec, indices: [] };
    group.indices.push(index);
    groups.set(spec.key, group);
  }
  return [...groups.values()];
}

/**
 * Of the copies of one mail for several webmail servers, the first that is taken is the sender's: the partner can read it then. The others
 * wait for their servers as long as the mail is of use, and their delay is reported to administrators, not to the sender. Pure.
 * `known`: what was noted at an earlier try; that another one was taken stands in its end.
 */
export function asRedundantCopy(
  header: QueueHeader,
  known: Pick<QueuedState, 'expiresAtMs'> | null,
  hasLeft: (queueId: string) => boolean,
): QueueHeader {
  const { webmail } = header;
  const expiresAtMs = (webmail?.delivery as Delivery | undefined)?.item?.expiresAtMs ?? null;
  if (!webmail || expiresAtMs === null) return header;
  if (known?.expiresAtMs !== expiresAtMs && !webmail.beside?.some(hasLeft)) return header;
  return { ...header, kind: 'copy', expiresAtMs };
}
