/** Builds the queue entry for a notice about a message. */

import type { EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import { encodeReportedFields } from '#domain/mail/reported-original.ts';
import type { AddressedMail, OutgoingNotice } from '#domain/mail/stages.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { buildQueueHeader, deriveEntryId } from './build-queue-header.ts';
import { withReentry } from './queued-recipient.ts';
import { ignoresTlsPolicy, requiresVerifiedRoute } from './tls-policy.ts';

/** Its queue id also covers the notice's key, so it cannot collide with that of a copy. */
export function buildNoticeEntry(
  message: AddressedMail,
  notice: OutgoingNotice,
  index: number,
  ports: PipelinePorts,
): OutgoingCopy {
  const { key, kind, sender, to, zone, chunks } = notice;
  const queueId = deriveEntryId(message, index, [to, key]);
  const recipient: EnvelopeRecipient =
    kind === 'notice' ? { address: to, notify: ['NEVER'] } : withReentry({ address: to }, message, to);
  const recipients = [recipient];
  const envelope = { ...message.header.envelope, sender, recipients, body: '7BIT' as const, dsn: {} };
  const isWrittenByGateway = kind === 'notice' || message.facts.zone === 'inside';
  const standsForOriginal = kind === 'mail' && notice.reportQuotesOriginal;
  const isAfterTlsFailure = message.header.tlsFailure !== undefined;
  // What the recipient gets in place of the message, or besides it, leaves by the same route.
  const ownCopy = message.plans
    .find((plan) => plan.recipient === to)
    ?.copies.find((copy) => copy.deliverTo === to);
  return {
    header: {
      ...buildQueueHeader(message, queueId, envelope, zone, kind),
      reportsOn: standsForOriginal ? encodeReportedFields(message) : undefined,
      ignoresTlsDemands:
        (standsForOriginal &&
          notice.replacesMessage &&
          isAfterTlsFailure &&
          ignoresTlsPolicy(message, ports)) ||
        undefined,
      isDispensable: notice.isDispensable,
      forwarding: notice.forwarding,
      route: ownCopy?.route,
      verifiesApprovedRoute: (ownCopy && requiresVerifiedRoute(message, ports)) || undefined,
    },
    chunks,
    writtenBy: isWrittenByGateway ? 'gateway' : undefined,
  };
}
