/** Recognises the messages that a proof of delivery may have triggered, and that must not cause another one. Pure. */

import { fieldsNamed, firstValue, type Header } from '#domain/formats/mime/header.ts';
import type { MailFacts } from '#domain/policy/facts.ts';

const MESSAGE_ID_PREFIX = '<sealgate-proof.';
const ID_FIELDS = ['message-id', 'in-reply-to', 'references'];

/** The Message-ID for the email that carries a proof. */
export const toProofMessageId = (messageId: string): string => `${MESSAGE_ID_PREFIX}${messageId.slice(1)}`;

/** `auto-generated` does not count: applications that send invoices set it, and their messages need proofs. */
export function proofLoopFacts(header: Header): Pick<MailFacts, 'isAutomaticResponse' | 'refersToProof'> {
  const isAutomaticResponse =
    /^auto-replied\b/i.test(firstValue(header, 'auto-submitted') ?? '') ||
    firstValue(header, 'x-ms-exchange-inbox-rules-loop') !== null;
  const refersToProof = ID_FIELDS.some((name) =>
    fieldsNamed(header, name).some(({ value }) => value.includes(MESSAGE_ID_PREFIX)),
  );
  return { ...(isAutomaticResponse && { isAutomaticResponse }), ...(refersToProof && { refersToProof }) };
}
