/** Invites external users to choose a password before they receive a PDF. */

import type { Language } from '#domain/kernel/language.ts';
import { buildNotice } from '#domain/mail/notice.ts';
import { type OutgoingNotice, type ProtectedMail, responsibleSender } from '#domain/mail/stages.ts';
import { formatDay } from '#domain/partners/notices/date-format.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { noticeId, type PipelinePorts } from '../contracts/ports.ts';
import type { PdfAccess } from '../contracts/rewritten-mail.ts';

export function pdfInvitations(
  mail: Omit<ProtectedMail, 'notices'>,
  access: ReadonlyMap<string, PdfAccess>,
  ports: PipelinePorts,
): OutgoingNotice[] {
  const sender = responsibleSender(mail);
  if (sender === null) return [];
  return [...access].flatMap(([recipient, { answer }]): OutgoingNotice[] => {
    if (answer.kind !== 'waits' || answer.invitationLink === null) return [];
    const key = `pdf-invitation ${recipient}`;
    const pieces = invitationMail({
      sender,
      recipient,
      language: answer.partnerLanguage,
      link: answer.invitationLink,
      untilMs: answer.untilMs,
      reminder: false,
      nowMs: Date.now(),
      messageId: noticeId(mail, [key, recipient], ports),
    });
    return [{ key, kind: 'mail', sender, to: recipient, zone: 'outside', pieces }];
  });
}

/** Sent in the sender's name, the only one that the recipient knows. A bounce goes to the sender too. */
export function invitationMail(facts: {
  readonly sender: string;
  readonly recipient: string;
  readonly language: Language;
  readonly link: string;
  readonly untilMs: number;
  readonly reminder: boolean;
  readonly nowMs: number;
  readonly messageId: string;
}): Uint8Array[] {
  const { sender, link } = facts;
  const t = noticeTexts(facts.language);
  const until = formatDay(facts.untilMs, facts.language);
  return buildNotice({
    from: facts.sender,
    to: facts.recipient,
    subject: t(facts.reminder ? 'pdfInvitation.reminder' : 'pdfInvitation.subject', { sender }),
    text: t('pdfInvitation.text', { sender, link, until }),
    nowMs: facts.nowMs,
    messageId: facts.messageId,
    kind: 'auto-generated',
  });
}
