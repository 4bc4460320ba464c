/** What a message's trace contributes to the index of correspondents, as the values of the term field `correspondent`. Pure. */

import { isRewrittenSender } from '#domain/mail/author.ts';
import { isErasedPlaceholder } from '#domain/users/erasure/scrub-record.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { hasStep } from './explain-outcome.ts';
import type { MessageTrace, RecipientTrace } from './trace-model.ts';
import type { DecisionRecord, MessageRecords } from './trace-records.ts';

/**
 * `address`: `subject` is a known address. `list`: it is the digest of a confirmed list. `bounce`: it is an address for which a
 * message has bounced whose decision is in another gateway's history.
 */
export interface CorrespondentTerm {
  readonly kind: 'address' | 'list' | 'bounce';
  /** From `toScope`; empty for a bounce. */
  readonly scope: string;
  readonly subject: string;
  /** Empty if there is none, or they have been erased. */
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

export function* listCorrespondentTerms(
  parts: MessageRecords,
  trace: MessageTrace,
): Generator<CorrespondentTerm> {
  const { decided } = parts;
  if (!decided) return yield* listBounces(parts);
  const writer = findWriter(decided);
  const author = writer !== null && isUsable(writer) ? writer : '';
  for (const [index, traced] of (trace.decision?.recipients ?? []).entries()) {
    if (!hasStep(traced, 'step.direction.outgoing')) continue;
    const { recipient, ruleBook: ruleSet, isConfirmed, confirmedList } = decided.recipients[index]!;
    const scope = toScope(ruleSet?.organisation ?? FIRST_ORGANISATION, decided.isDemo === true);
    if (confirmedList && author) yield { kind: 'list', scope, subject: confirmedList, author };
    if (traced.status === 'bounced' || traced.hasUnverifiedBounce || !isUsable(recipient)) continue;
    if (isConfirmed || (writer !== null && isDelivered(traced)))
      yield { kind: 'address', scope, subject: recipient, author };
  }
}

function listBounces({ sent, notices = [] }: MessageRecords): CorrespondentTerm[] {
  return [
    ...sent.flatMap(({ isLate, recipients }) => (isLate ? recipients : [])),
    ...notices.flatMap(({ notice }) => (notice.result?.event === 'bounced' ? notice.recipient : [])),
  ]
    .filter(isUsable)
    .map((subject) => ({ kind: 'bounce', scope: '', subject, author: '' }));
}
