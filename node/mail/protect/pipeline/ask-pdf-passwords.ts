/** Asks for the passwords of the PDFs that are planned, one for each recipient that is to get one. */

import { firstValue } from '#domain/formats/mime/header.ts';
import { withoutCommands } from '#domain/formats/mime/subject.ts';
import { answerableFor } from '#domain/mail/answerable.ts';
import type { PlannedMail } from '#domain/mail/line.ts';
import { NO_PDF_COMMANDS, pdfCommandsOf } from '#domain/partners/pdf/subject-commands.ts';
import type { PdfMailbox } from '#node/pki/keys/pdf-port.ts';
import type { FactsAnswer } from './facts.ts';
import type { LinePorts } from './line-ports.ts';
import { isOnlyAddressee } from './password-reset.ts';
import type { PdfPasswordAnswer } from './pdf-question.ts';

/** The answer about one recipient, and the password where there is one. */
export interface PdfPassed {
  readonly answer: PdfPasswordAnswer;
  readonly password: string | null;
  /** Where the letter is read online; absent: nowhere. */
  readonly mailbox?: PdfMailbox;
}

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
