/** Lists the recipients who get no copy, because their plan quarantines or bounces the message or their password is not ready. */

import { findByAddress } from '#domain/formats/address/address.ts';
import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import {
  type AddressedMail,
  type BouncedRecipient,
  type PdfWait,
  type PlannedMail,
  type QuarantinedRecipient,
  responsibleSender,
} from '#domain/mail/stages.ts';
import { INVITATION_PENDING } from '#domain/policy/planning/quarantine-reason.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { bounceExplanation } from '#node/mail/pipeline/notify/content-notice.ts';

const WAIT_TEXTS = {
  registration: INVITATION_PENDING,
  quorum: 'no password can be generated while the event log is read-only',
  messenger: 'the password delivery service (messenger) has not accepted the password yet',
} as const;

/** The recipients whose PDF password or mailbox is not ready yet. */
export function listPasswordWaits(message: RewrittenMail): QuarantinedRecipient[] {
  const waits: QuarantinedRecipient[] = [];
  for (const [recipient, { response }] of message.passwords)
    if (response.kind === 'deferred')
      waits.push(quarantineForPassword(message, recipient, 'PDF', response.reason));
  for (const [recipient, { response }] of message.mailboxes)
    if (response.kind === 'deferred')
      waits.push(quarantineForPassword(message, recipient, 'mailbox', response.reason));
  return waits;
}

export function listPlannedQuarantines(
  message: RewrittenMail,
  plans: PlannedMail['plans'],
): QuarantinedRecipient[] {
  return plans.flatMap((plan) => {
    if (plan.end.kind !== 'hold') return [];
    const { reason, waitsFor = [], byRule, override } = plan.end;
    const rule = override ?? (byRule ? plan.rule : null);
    return [
      {
        recipient: findEnvelopeRecipient(message, plan.recipient),
        reason,
        waitsFor,
        rule: rule ?? undefined,
      },
    ];
  });
}

export function listPlannedBounces(
  message: RewrittenMail & AddressedMail,
  plans: PlannedMail['plans'],
): BouncedRecipient[] {
  return plans.flatMap((plan) => {
    if (plan.end.kind !== 'back-to-sender') return [];
    const { failure, text } = plan.end;
    const recipient = findEnvelopeRecipient(message, plan.recipient);
    return [{ recipient, failure, text, explanation: bounceExplanation(message, plan) }];
  });
}

/** The reason names the recipient, so that each is quarantined and released separately. */
function quarantineForPassword(
  message: PlannedMail,
  recipient: string,
  target: 'PDF' | 'mailbox',
  waitReason: PdfWait['why'],
): QuarantinedRecipient {
  const plan = message.plans.find((candidate) => candidate.recipient === recipient);
  return {
    recipient: findEnvelopeRecipient(message, recipient),
    reason: `${target} for ${recipient} waits: ${WAIT_TEXTS[waitReason]}`,
    waitsFor: [...new Set(plan?.copies.flatMap((copy) => copy.protection.preferred ?? []))],
    pdfWait: {
      why: waitReason,
      sender: responsibleSender(message) ?? '',
      recipient,
      isMailbox: target === 'mailbox' || undefined,
    },
  };
}

export function findEnvelopeRecipient(message: PlannedMail, address: string): EnvelopeRecipient {
  return findByAddress(message.header.envelope.recipients, address) ?? { address };
}
