/**
 * The mail that carries a PDF: who writes to whom, a general text, the PDF; nothing of the content.
 *
 * Of the header only what is named here stands outside: Outlook's Thread-Topic and the like are the subject once more.
 */
import { Buffer } from 'node:buffer';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import { addressField, type Header, structuredField, textField } from '#domain/formats/mime/header.ts';
import { formatParameter } from '#domain/formats/mime/parameters.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { entityPieces } from '#domain/formats/mime/split-header.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import { terminatedField } from '#domain/formats/mime/tidy-field.ts';
import type { Language } from '#domain/kernel/language.ts';
import { noticeTexts } from '../notices/notice-texts.ts';

/** Trace, people, threads, and how urgent it is. */
const OUTER_FIELDS = new Set([
  'received',
  'date',
  'from',
  'sender',
  'reply-to',
  'to',
  'cc',
  'message-id',
  'in-reply-to',
  'references',
  'auto-submitted',
  'autocrypt',
  'importance',
  'priority',
  'x-priority',
  'sensitivity',
]);

/** Who a mail is from and to. */
const ADDRESS_FIELDS = ['from', 'sender', 'reply-to', 'to', 'cc'];

export interface CarrierFacts {
  /** Of the mail, without Bcc and commands. */
  readonly header: Header;
  /** Names, in lower case, of fields that a rule added: they are meant for the outside. */
  readonly added: readonly string[];
  /** Null: a general one. */
  readonly subject: string | null;
  readonly sender: string;
  /** A partner's own copy: we write to the partner, and not in the partner's name as the mail itself does. */
  readonly ownCopyFor: string | null;
  readonly language: Language;
  /** Of the template; before the general text. */
  readonly mailText: string;
  /** What the button in the PDF is for; null: there is none. */
  readonly button: 'answer' | 'letter' | null;
  readonly boundary: string;
  readonly pdf: Iterable<Uint8Array>;
}

/** The whole mail in pieces, 7bit; the PDF is asked for once. */
export function carrierMail(facts: CarrierFacts): Generator<Uint8Array> {
  const t = noticeTexts(facts.language);
  const outside = new Set([...OUTER_FIELDS, ...facts.added]);
  const people = facts.ownCopyFor === null ? [] : ADDRESS_FIELDS;
  const fields = facts.header.fields
    .filter((field) => outside.has(field.key) && field.key !== 'subject' && !field.key.startsWith('content-'))
    .filter((field) => !people.includes(field.key))
    .map(terminatedField);
  const general = facts.ownCopyFor === null ? 'subject' : 'copySubject';
  const subject = facts.subject ?? t(`pdfCarrier.${general}`, { sender: facts.sender });
  const outer = Buffer.concat([
    ...fields,
    ...(facts.ownCopyFor === null
      ? []
      : [addressField('From', facts.sender), addressField('To', facts.ownCopyFor)]),
    textField('Subject', subject),
    structuredField('MIME-Version', '1.0'),
  ]);
  const parts = [textPart(facts), pdfPart(t('pdfCarrier.fileName'), facts.pdf)];
  return multipart(outer, 'multipart/mixed', facts.boundary, parts);
}

/** What stands in the mail beside the PDF. */
export function carrierText({
  language,
  sender,
  mailText,
  button,
}: Pick<CarrierFacts, 'language' | 'sender' | 'mailText' | 'button'>): string {
  const t = noticeTexts(language);
  const paragraphs = [mailText, t('pdfCarrier.text', { sender }), t(`pdfCarrier.button.${button ?? 'none'}`)];
  return paragraphs.filter((paragraph) => paragraph !== '').join('\n\n');
}

function textPart(facts: CarrierFacts): Iterable<Uint8Array> {
  const { language } = facts;
  const text =
    facts.ownCopyFor === null
      ? carrierText(facts)
      : noticeTexts(language)('pdfCarrier.copyText', { sender: facts.sender });
  const fields = Buffer.concat([
    structuredField('Content-Type', 'text/plain; charset=utf-8'),
    structuredField('Content-Language', language),
    structuredField('Content-Transfer-Encoding', 'quoted-printable'),
  ]);
  const bytes = utf8Bytes(`${text.replace(/\r?\n|\r/g, '\r\n')}\r\n`);
  return entityPieces(fields, encodeQuotedPrintable([bytes]));
}

function pdfPart(fileName: string, pdf: Iterable<Uint8Array>): Iterable<Uint8Array> {
  const fields = Buffer.concat([
    structuredField('Content-Type', `application/pdf; ${formatParameter('name', fileName)}`),
    structuredField('Content-Disposition', `attachment; ${formatParameter('filename', fileName)}`),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return entityPieces(fields, encodeBase64(pdf));
}
