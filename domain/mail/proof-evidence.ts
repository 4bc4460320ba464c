/**
 * What the pipeline observes for a proof of delivery. It travels with the queued copy, or with the copy in webmail, until the
 * delivery or the opening completes the statement. A storage format, so fields may only be added.
 */

import type { TimeStampRequirement } from '#domain/policy/planning/plan.ts';
import type { DeliveryStatement } from './delivery-proof.ts';

export interface ProofEvidence {
  readonly spoolId: string;
  /** The author, and whoever sent the message on the author's behalf. */
  readonly sendTo: readonly string[];
  readonly message: Omit<DeliveryStatement['message'], 'handedOver'>;
  readonly protection: Omit<DeliveryStatement['protection'], 'keyFingerprints'>;
  readonly recipients: readonly ProofRecipient[];
}

export interface ProofRecipient {
  readonly address: string;
  readonly keyFingerprints: string[];
  readonly timeStamp?: TimeStampRequirement;
}

const WORD = /[^\s<>()[\],;:"']+/g;

/**
 * A server sends one reply for all recipients of a transaction, and may name them in it. This replaces their local parts, and
 * every address that is not among `allowed`.
 */
export function withoutOtherRecipients(
  reply: string,
  allowed: readonly string[],
  recipients: readonly string[],
): string {
  const getLocalPart = (address: string): string => address.slice(0, address.lastIndexOf('@')).toLowerCase();
  const allowedWords = new Set(allowed.flatMap((text) => text.toLowerCase().match(WORD) ?? []));
  const localParts = new Set(recipients.map(getLocalPart));
  return reply.replace(WORD, (word) => {
    const text = word.toLowerCase().replace(/\.$/, '');
    return !allowedWords.has(text) && (text.includes('@') || localParts.has(text)) ? '[…]' : word;
  });
}
