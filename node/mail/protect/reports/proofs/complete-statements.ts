/** Combines the pipeline's evidence with the observed deliveries, into one statement for each recipient. */

import { addressKey } from '#domain/formats/address/address.ts';
import { DELIVERY_PROOF_FORMAT, type DeliveryStatement } from '#domain/mail/delivery-proof.ts';
import { type ProofEvidence, withoutOtherRecipients } from '#domain/mail/proof-evidence.ts';
import type { TimeStampRequirement } from '#domain/policy/planning/plan.ts';
import type { ProofRequest } from '#node/storage/queue/proof-requests.ts';

export interface PendingProof {
  readonly statement: DeliveryStatement;
  readonly timeStamp: TimeStampRequirement | undefined;
}

/** Ignores the delivery to any address that the evidence does not list. */
export function completeStatements(
  evidence: ProofEvidence,
  request: ProofRequest,
  issuer: Pick<DeliveryStatement, 'gateway' | 'issuedAt' | 'isDemo'>,
): PendingProof[] {
  const { message, protection } = evidence;
  const recipients = new Map(evidence.recipients.map((entry) => [addressKey(entry.address), entry]));
  return request.deliveries.flatMap(({ recipient, delivery, handedOver }) => {
    const entry = recipients.get(addressKey(recipient));
    if (!entry) return [];
    const { address, keyFingerprints, timeStamp } = entry;
    const allowed = [address, message.sender, message.messageId ?? ''];
    const statement: DeliveryStatement = {
      format: DELIVERY_PROOF_FORMAT,
      version: 1,
      message: { ...message, handedOver },
      recipient: address,
      protection: { ...protection, keyFingerprints },
      delivery: mapReply(delivery, (reply) => withoutOtherRecipients(reply, allowed, request.recipients)),
      ...issuer,
    };
    return [{ statement, timeStamp }];
  });
}

function mapReply(
  delivery: DeliveryStatement['delivery'],
  change: (reply: string) => string,
): DeliveryStatement['delivery'] {
  if (delivery.kind === 'server') return { ...delivery, reply: change(delivery.reply) };
  const { notification } = delivery;
  return notification
    ? { ...delivery, notification: { ...notification, reply: change(notification.reply) } }
    : delivery;
}
