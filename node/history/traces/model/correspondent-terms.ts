/** What a message's trace contributes to the index of correspondents, as the values of the term field `correspondent`. Pure. */

import { isRewrittenSender } from '#domain/mail/author.ts';
import { isErasedPlaceholder } from '#domain/users/erasure/scrub-record.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { attemptOutcome } from './delivery-attempts.ts';
import { hasStep } from './explain-outcome.ts';
import type { RecipientStatus } from './message-status.ts';
import type { MessageTrace, RecipientTrace } from './trace-model.ts';
import type { DecisionRecord, MessageRecords } from './trace-records.ts';

/**
 * `address`: `subject` is a known address. `confirmed`: a sender has also confirmed it. `list`: it is the digest of a confirmed list.
 * `failure`: it is an address that a message may not have reached, whose decision is in another gateway's history.
 */
export interface CorrespondentTerm {
  readonly kind: 'address' | 'confirmed' | 'list' | 'failure';
  /** From `toScope`; empty for a failure. */
  readonly scope: string;
  readonly subject: string;
  /** Empty if there is none, if they have been erased, and for `confirmed`. */
  readonly author: string;
}

/** Demo mode delivers nothing, so its correspondents are kept apart. */
export const toScope = (organisation: string, isDemo: boolean): string =>
  `${isDemo ? 'demo' : 'live'} ${organisation}`.toLowerCase();

/** The address parser rejects commas, even in quotes. */
export const formatCorrespondentTerm = ({ kind, scope, subject, author }: CorrespondentTerm): string =>
  [kind, scope, subject, author].join(',');

export function parseCorrespondentTerm(value: string): CorrespondentTerm {
  const [kind, scope = '', subject = '', author = ''] = value.split(',');
  return { kind: kind as CorrespondentTerm['kind'], scope, subject, author };
}

const isUsable = (address: string): boolean => address !== '' && !isErasedPlaceholder(address);

/** Null unless a user has written the message. Traces of release 1.0.0 have only the envelope sender. */
function findWriter({ author, isAutomatic, sender, redirectOf }: DecisionRecord): string | null {
  if (isAutomatic || redirectOf) return null;
  if (author !== undefined) return author;
  return sender === null || isRewrittenSender(sender) ? null : sender;
}

/** A rule may have redirected the message, so that only another address has received it. */
const isDelivered = ({ recipient, status, copies }: RecipientTrace): boolean =>
  status === 'delivered' && copies.some(({ deliverTo }) => deliverTo === recipient);

/** These void a confirmation. A message that has expired unread is `deleted`. */
const FAILED_STATUSES: readonly RecipientStatus[] = ['bounced', 'recalled', 'deleted'];

export function* listCorrespondentTerms(
  parts: MessageRecords,
  trace: MessageTrace,
): Generator<CorrespondentTerm> {
  const { decided } = parts;
  if (!decided) return yield* listFailures(parts);
  const writer = findWriter(decided);
  const author = writer !== null && isUsable(writer) ? writer : '';
  for (const [index, traced] of (trace.decision?.recipients ?? []).entries()) {
    if (!hasStep(traced, 'step.direction.outgoing')) continue;
    const { recipient, ruleBook: ruleSet, isConfirmed, confirmedList } = decided.recipients[index]!;
    const scope = toScope(ruleSet?.organisation ?? FIRST_ORGANISATION, decided.isDemo === true);
    if (confirmedList && author) yield { kind: 'list', scope, subject: confirmedList, author };
    if (FAILED_STATUSES.includes(traced.status) || traced.hasUnverifiedBounce || !isUsable(recipient))
      continue;
    if (isConfirmed) yield { kind: 'confirmed', scope, subject: recipient, author: '' };
    if (isConfirmed || (writer !== null && isDelivered(traced)))
      yield { kind: 'address', scope, subject: recipient, author };
  }
}

function listFailures({ sent, mailbox = [], notices = [] }: MessageRecords): CorrespondentTerm[] {
  return [
    ...sent.flatMap((record) => {
      const outcome = attemptOutcome(record);
      return record.isLate || outcome === 'failed' || outcome === 'deleted' ? record.recipients : [];
    }),
    ...mailbox.flatMap(({ act, recipient }) => (act === 'taken-back' || act === 'ended' ? recipient : [])),
    ...notices.flatMap(({ notice }) => (notice.result?.event === 'bounced' ? notice.recipient : [])),
  ]
    .filter(isUsable)
    .map((subject) => ({ kind: 'failure', scope: '', subject, author: '' }));
}
