/**
 * Hands a generated PDF password to its recipient, by SMS or through the messenger.
 * The messenger is an external service, such as an SMS gateway, that delivers passwords to recipients.
 */

import { type PdfPassword, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import type { PdfPasswordRequest } from '#node/mail/pipeline/contracts/passwords.ts';
import { sendPasswordBySms } from '#node/mail/protect/partners/sms/send-password.ts';
import { postToMessenger } from '#node/partners/pdf-passwords/messenger.ts';
import type { PairId } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import { createPairMeta, type PdfPasswordPorts } from './password-ports.ts';
import { resolvePdfLanguages } from './pdf-languages.ts';

/** Only the message for which a password was generated sends it by SMS. */
export async function resolveDelivery(
  ports: PdfPasswordPorts,
  pair: PairId,
  { version, origin, handedOver, spoolId }: PdfPassword,
  request: PdfPasswordRequest,
): Promise<PdfPolicy['delivery']> {
  const { delivery } = ports.models.pdf.policy;
  if (delivery !== 'sms') return delivery;
  if (version === request.version) return handedOver ? 'sms' : 'sender';
  if (origin !== 'made' || (spoolId !== request.spoolId && !handedOver)) return 'sender';
  const stream = pdfPairStream(pair.sender, pair.recipient);
  const meta = createPairMeta(ports, 'sent by SMS', pair, `${stream}#${version}`);
  const command = { type: 'RecordPdfHandOver', password: version, at: meta.atMs } as const;
  const isSent = await sendPasswordBySms(ports, {
    kind: 'pdf',
    spoolId: request.spoolId,
    sender: request.sender,
    recipient: pair.recipient,
    language: resolvePdfLanguages(ports.models, request.sender, pair, request.language).partnerLanguage,
    isDelivered: handedOver,
    password: () => ports.pdfKeys.pdfPassword({ stream, version }),
    deliveryFact: { of: 'pdf-pair', pair, command, meta },
  });
  return isSent ? 'sms' : 'sender';
}

/**
 * Returns true once the messenger has the password. The handover is recorded, through the outbox if necessary, so that
 * no gateway repeats it.
 */
export async function sendToMessenger(
  ports: PdfPasswordPorts,
  pair: PairId,
  password: PdfPassword,
  sender: string,
): Promise<boolean> {
  const { messengerUrl } = ports.models.pdf.policy;
  if (messengerUrl === null) return true; // The policy has changed, so the notice carries the password instead.
  const stream = pdfPairStream(pair.sender, pair.recipient);
  const { version } = password;
  const meta = createPairMeta(ports, 'handed to the messenger', pair, `${stream}#${version}`);
  if (ports.outbox.has(meta.requestId)) return true;
  const text = await ports.pdfKeys.pdfPassword({ stream, version });
  const order = {
    order: `${stream}#${version}`,
    sender,
    recipient: pair.recipient,
    password: text,
    language: resolvePdfLanguages(ports.models, sender, pair).partnerLanguage,
  };
  const result = await postToMessenger(ports, messengerUrl, order, ports.nowMs());
  if (result.kind === 'failed') {
    ports.log.warn({ detail: result.detail }, 'the messenger did not accept a password');
    return false;
  }
  const command = { type: 'RecordPdfHandOver', password: version, at: meta.atMs } as const;
  const addresses = { sender: pair.sender, recipient: pair.recipient };
  const eventStatus = await ports.outbox.record({ of: 'pdf-pair', pair: addresses, command, meta });
  if (eventStatus === 'recorded') await catchUp(ports);
  return true;
}
