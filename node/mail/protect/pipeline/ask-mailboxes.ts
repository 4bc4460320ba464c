/** Asks for the mailboxes of those whose mail goes to webmail, before anything is made: whoever has to wait gets nothing yet. */
import { answerableFor } from '#domain/mail/answerable.ts';
import type { PlannedMail } from '#domain/mail/line.ts';
import type { FactsAnswer } from './facts.ts';
import type { LinePorts } from './line-ports.ts';
import type { MailboxAnswer } from './mailbox-question.ts';
import { asksWebmailReset, isOnlyAddressee } from './password-reset.ts';

/** The answer about one recipient, and the password from inside where its sender is to be told. */
export interface MailboxPassed {
  readonly answer: MailboxAnswer;
  readonly password: string | null;
}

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
