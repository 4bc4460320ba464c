/**
 * Notifies a PDF's sender that its recipient has forgotten the password. Anyone who has the link can cause this, so nothing
 * is reset, the recipient learns nothing, and the notices are limited.
 */
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { formatZonedTime } from '#domain/partners/notices/date-format.ts';
import { forgottenPasswordNotice } from '#domain/partners/pdf/forgotten-notice.ts';
import { isAnySender, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import { sendNotice } from '#node/mail/notices/send-notice.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import type { PdfLink } from '#node/partners/pdf-passwords/link-token.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';

const NOTICE_INTERVAL_MS = 12 * HOUR_MS;
const REQUESTS_MAX = 10_000;

export interface ForgottenPasswordPorts
  extends Pick<MailContext, 'models' | 'settings' | 'node' | 'hostname' | 'nowMs'> {
  readonly pdfKeys: Pick<PdfKeysPort, 'pdfPassword'>;
  readonly write: WriteSystemMail;
}

/** Resolves with true once a notice is in the queue, now or from a recent request; false if the pair was erased. */
export function createForgottenPasswordNotifier(
  ports: ForgottenPasswordPorts,
): (link: PdfLink) => Promise<boolean> {
  const recent = boundedCache<{ readonly atMs: number; readonly queued: Promise<void> }>(REQUESTS_MAX);
  return async (link) => {
    if (ports.models.pdf.getPair(link.sender, link.recipient).passwords.length === 0) return false;
    const key = JSON.stringify([link.writer, link.recipient, link.details?.password]);
    const atMs = ports.nowMs();
    let request = recent.get(key);
    if (!request || Math.abs(atMs - request.atMs) >= NOTICE_INTERVAL_MS) {
      request = { atMs, queued: notifySender(ports, link, `pdf-forgotten ${key} ${atMs}`) };
      recent.set(key, request);
      request.queued.catch(() => recent.delete(key));
    }
    await request.queued;
    return true;
  };
}

async function notifySender(ports: ForgottenPasswordPorts, link: PdfLink, id: string): Promise<void> {
  const { models, node, settings } = ports;
  const language = getAddressLanguage(models, link.writer);
  await sendNotice(ports, {
    id,
    spoolId: `${node}.0.pdf-forgotten`,
    kind: 'pdfForgotten',
    language,
    to: link.writer,
    inReplyTo: link.messageId,
    content: forgottenPasswordNotice(language, {
      recipient: link.recipient,
      date: formatZonedTime(link.sentAtMs, language, resolveTimeZone(settings)),
      password: await loadSenderPassword(ports, link),
      resetCommand: models.pdf.policy.commands.reset,
    }),
  });
}

/** The PDF's password, if this sender has already seen it and it opens no other sender's PDFs. */
async function loadSenderPassword(
  { models, pdfKeys }: ForgottenPasswordPorts,
  link: PdfLink,
): Promise<string | null> {
  const { sender, recipient, details } = link;
  const password = models.pdf
    .getPair(sender, recipient)
    .passwords.find((candidate) => candidate.version === details?.password);
  if (!password || password.handedOver || isAnySender(sender)) return null;
  if (password.origin !== 'made' && password.origin !== 'stated') return null;
  return pdfKeys.pdfPassword({ stream: pdfPairStream(sender, recipient), version: password.version });
}
