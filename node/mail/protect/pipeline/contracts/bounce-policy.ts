/** Whether a message may be bounced, and what its bounce may contain. */

import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import type { OutgoingMail, ProtectedMail } from '#domain/mail/stages.ts';
import { writtenIn } from '#domain/mail/verdict.ts';
import { forgedSender } from '#domain/policy/mail-authentication.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';

type Outcomes = Pick<ProtectedMail, 'returned' | 'held'>;

/** Quarantines what would be bounced to a forged sender (RFC 5321 §6.2). */
export function withoutBackscatter(
  { checked }: Pick<ProtectedMail, 'checked'>,
  { returned, held }: Outcomes,
): Outcomes {
  const checks = forgedSender(checked);
  if (checks === null) return { returned, held };
  const quarantined = returned.map(({ recipient, failure, text }) => ({
    recipient,
    reason: `not bounced, because the sender is forged (${checks}): ${text || failure}`,
    waitsFor: [],
  }));
  return { returned: [], held: [...held, ...quarantined] };
}

/** The header of a queued copy, with what `send` needs to know for a bounce. */
export function withBounceOptions(
  header: QueueHeader,
  mail: ProtectedMail,
  outgoing: OutgoingMail,
): QueueHeader {
  const checks = forgedSender(mail.checked);
  if (checks === null && isUnverified(mail)) return { ...header, unverifiedSender: true };
  if (checks === null) return mayReturnContent(mail, outgoing) ? { ...header, returnsContent: true } : header;
  const envelope = { ...header.envelope, recipients: header.envelope.recipients.map(withoutNotices) };
  return { ...header, envelope, forgedSender: checks };
}

const isUnverified = ({ facts, header, checked }: ProtectedMail): boolean =>
  facts.zone === 'outside' && writtenIn(header.session) === null && checked?.words.spf !== 'pass';

/** Later servers are not asked for delay or success notices either. Failures are left to them: NEVER would lose the message. */
function withoutNotices(recipient: EnvelopeRecipient): EnvelopeRecipient {
  const { notify = [] } = recipient;
  if (notify.length === 0) return recipient;
  return { ...recipient, notify: notify.includes('FAILURE') ? ['FAILURE'] : ['NEVER'] };
}

/**
 * Only to one of our users, and only a message that was never encrypted and was not to be, for any recipient. The copy of a
 * message from outside carries this gateway's status, which its sender must not get.
 */
function mayReturnContent(mail: ProtectedMail, { copy, plannedFor }: OutgoingMail): boolean {
  const { envelope, session } = mail.header;
  if (envelope.dsn.ret !== 'FULL' || envelope.requireTls || writtenIn(session) !== null) return false;
  if (mail.facts.zone !== 'inside' || mail.facts.author === null || !plannedFor.includes(copy.deliverTo))
    return false;
  const wasDecrypted = [...mail.versions.values()].some(({ opened }) => opened);
  const isProtected = mail.plans.some(
    ({ copies, end }) =>
      end.kind === 'hold' ||
      end.kind === 'back-to-sender' ||
      copies.some(({ protection, linksFiles }) => protection.encrypt !== null || linksFiles),
  );
  return !wasDecrypted && !isProtected;
}
