/** Asks for the passwords of the PDFs that are planned, one for each recipient that is to get one. */

import { firstValue } from '#domain/formats/mime/header.ts';
import { withoutCommands } from '#domain/formats/mime/subject.ts';
import { answerableFor, type PlannedMail } from '#domain/mail/stages.ts';
import { NO_PDF_COMMANDS, pdfCommandsOf } from '#domain/partners/pdf/subject-commands.ts';
import type { LinePorts } from '../contracts/ports.ts';
import type { FactsAnswer } from '../contracts/requests.ts';
import type { MailboxPassed, PdfPassed } from '../contracts/rewritten-mail.ts';
import { asksWebmailReset, isOnlyAddressee } from '../plan/password-reset.ts';

/** Of all pairs, before anything is made: whoever has to wait waits with all copies, and gets none twice. */
export async function askPdfPasswords(
  mail: PlannedMail,
  { pdfPolicy }: FactsAnswer,
  commandWords: ReadonlySet<string>,
  ports: LinePorts,
): Promise<Map<string, PdfPassed>> {
  const { spoolId, session } = mail.header;
  const sender = answerableFor(mail);
  const passed = new Map<string, PdfPassed>();
  if (sender === null) return passed;
  // Obeyed from inside only.
  const inside = mail.facts.author !== null;
  const commands = inside ? pdfCommandsOf(mail.facts.subject, pdfPolicy.commands) : NO_PDF_COMMANDS;
  for (const { recipient, copies } of mail.plans) {
    if (!copies.some((copy) => copy.protection.encrypt === 'pdf')) continue;
    const answer = await ports.ask('pdfPassword', {
      spoolId,
      sender,
      recipient,
      pairSender: mail.header.portalCopy?.sender ?? null,
      receivedAtMs: session.receivedAtMs,
      messageId: firstValue(mail.entity.header, 'message-id') ?? '',
      subject: withoutCommands(mail.facts.subject, commandWords),
      commands: { ...commands, reset: commands.reset && isOnlyAddressee(mail, recipient) },
    });
    if (answer.kind === 'waits') {
      passed.set(recipient, { answer, password: null });
      continue;
    }
    const { stream, version } = answer;
    const password = await ports.pdfKeys.pdfPassword({ stream, version });
    const mailbox = answer.online && (await ports.pdfKeys.pdfMailbox({ stream, version }));
    passed.set(recipient, { answer, password, ...(mailbox && { mailbox }) });
  }
  return passed;
}

/** Asks for the mailboxes of those whose mail goes to webmail, before anything is made: whoever has to wait gets nothing yet. */
export async function askMailboxes(
  mail: PlannedMail,
  { webmailReset }: Pick<FactsAnswer, 'webmailReset'>,
  ports: Pick<LinePorts, 'ask' | 'pdfKeys'>,
): Promise<ReadonlyMap<string, MailboxPassed>> {
  const passed = new Map<string, MailboxPassed>();
  const sender = answerableFor(mail);
  if (sender === null) return passed;
  const asksReset = asksWebmailReset(mail, webmailReset);
  for (const { recipient, copies } of mail.plans) {
    if (!copies.some((copy) => copy.protection.encrypt === 'webmail' || copy.linksFiles)) continue;
    const reset = asksReset && isOnlyAddressee(mail, recipient);
    const answer = await ports.ask('mailbox', { spoolId: mail.header.spoolId, sender, recipient, reset });
    const isTold =
      answer.kind === 'ready' && answer.isNew && !answer.isChosen && answer.delivery === 'sender';
    const password = isTold
      ? await ports.pdfKeys.webmailPassword({ stream: answer.stream, version: answer.password })
      : null;
    passed.set(recipient, { answer, password });
  }
  return passed;
}
