/**
 * A letter that goes out as PDF, as it is kept on the webmail servers: for telephones, which do not open files inside a PDF. Its mailbox
 * opens with the password of the PDF, and the button in the PDF leads there.
 */
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { CopyGroup } from '#domain/mail/groups.ts';
import type { Version } from '#domain/mail/line.ts';
import type { PdfButton } from '#node/formats/pdf/port.ts';
import { itemOfMail, type MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import type { PdfPassed } from './ask-pdf-passwords.ts';
import type { LinePorts } from './line-ports.ts';
import { letterHeader, sealedLetter } from './protect-webmail.ts';
import type { OnlineLetter } from './protector.ts';
import type { StampedMail } from './stamped-mail.ts';

interface ReadOnline {
  readonly letter: OnlineLetter;
  /** Behind the button in the PDF. */
  readonly button: PdfButton;
}

/** Null: it is in the PDF only. */
export function pdfOnline(
  mail: StampedMail,
  version: Version,
  group: CopyGroup,
  { answer, mailbox }: PdfPassed,
  writer: string,
  { settings }: Pick<LinePorts, 'settings'>,
): ReadOnline | null {
  if (answer.kind !== 'ready' || !answer.online || !mailbox) return null;
  const { servers, url, untilMs } = answer.online;
  const index = 2 * mail.groups.length + group.index; // Behind the copies and their files (link-files.ts).
  const { receivedAtMs: atMs } = mail.header.session;
  const name = itemOfMail(mail.header.spoolId, index);
  const record: MailboxRecord = {
    ...{ v: 1, mailbox: mailbox.name, publicKey: toBase64Url(mailbox.publicKey), lock: mailbox.lock },
    ...{ series: 1, changes: 1, isClosed: false, language: answer.partnerLanguage, ofPdf: true },
  };
  const header = {
    ...letterHeader(version, writer, atMs),
    ...(answer.reply && { answerAt: answer.reply.address }),
  };
  const item = { name, atMs, expiresAtMs: untilMs };
  const sealed = sealedLetter(version, header, { record, item }, settings.layout.scratch);
  return {
    letter: { index, ...sealed, mailbox: { ...sealed.mailbox, servers, announcement: null } },
    button: { address: `${url.replace(/\/+$/, '')}/pdf/${mailbox.name}/${name}`, untilMs, opensLetter: true },
  };
}
