/** Invites external users to choose a password before they receive a PDF. */

import { type OutgoingNotice, type ProtectedMail, responsibleSender } from '#domain/mail/stages.ts';
import { pdfInvitationNotice } from '#domain/partners/pdf/carrier-message.ts';
import { buildNoticeMessageId, type PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { PdfAccess } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { traceableMessageId } from '#node/storage/trace/notice-trace.ts';
import { composeNotice, getNoticeSigning } from './compose-notice.ts';
import { findDisplayNames } from './display-names.ts';

/** Sent in the sender's name, the only one that the recipient knows. A bounce goes to the sender too. */
export async function buildPdfInvitations(
  message: Omit<ProtectedMail, 'notices'>,
  access: ReadonlyMap<string, PdfAccess>,
  ports: PipelinePorts,
): Promise<OutgoingNotice[]> {
  const sender = responsibleSender(message);
  if (sender === null) return [];
  const invitations: OutgoingNotice[] = [];
  for (const [to, { response }] of access) {
    if (response.kind !== 'deferred' || response.invitationLink === null) continue;
    const { partnerLanguage: language, invitationLink: link, untilMs } = response;
    const key = `pdf-invitation ${to}`;
    const names = findDisplayNames(message, sender, to);
    const chunks = await composeNotice(message, ports, {
      kind: 'pdfInvitation',
      language,
      from: sender,
      to,
      ...names,
      content: pdfInvitationNotice(language, {
        sender: names.fromName ?? sender,
        link,
        untilMs,
        isReminder: false,
        timeZone: resolveTimeZone(ports.settings),
      }),
      messageId: traceableMessageId(
        buildNoticeMessageId(message, [key, to], ports),
        'invitation',
        message.header.spoolId,
      ),
      original: message.entity.header,
      sign: getNoticeSigning(message, to),
    });
    invitations.push({ key, kind: 'mail', sender, to, zone: 'outside', chunks, reportQuotesOriginal: true });
  }
  return invitations;
}
