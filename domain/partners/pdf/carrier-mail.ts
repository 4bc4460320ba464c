/**
 * The message that carries a PDF: the addresses, a generic text and the PDF, but none of the original content.
 *
 * Header fields are copied from an allowlist, because fields such as Outlook's Thread-Topic repeat the subject.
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

/** Trace, address, threading and priority fields. */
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

const ADDRESS_FIELDS = ['from', 'sender', 'reply-to', 'to', 'cc'];

export interface CarrierFacts {
  /** The original header, without Bcc and subject commands. */
  readonly header: Header;
  /** Lower-case names of the fields that a rule added; these are meant to be visible. */
  readonly added: readonly string[];
  /** Null for a generic subject. */
  readonly subject: string | null;
  readonly sender: string;
  /** Set for an external user's copy of their own reply, which is addressed to them rather than sent in their name. */
  readonly ownCopyFor: string | null;
  readonly language: Language;
  /** The template's text, placed before the generic one. */
  readonly mailText: string;
  /** What the button in the PDF opens: the reply form (`answer`) or the message in webmail (`letter`). Null for no button. */
  readonly button: 'answer' | 'letter' | null;
  readonly boundary: string;
  readonly pdf: Iterable<Uint8Array>;
}

/** Yields the whole message as 7-bit chunks. Iterates over the PDF once. */
export function carrierMail(facts: CarrierFacts): Generator<Uint8Array> {
  const t = noticeTexts(facts.language);
  const visibleFields = new Set([...OUTER_FIELDS, ...facts.added]);
  const replacedFields = facts.ownCopyFor === null ? [] : ADDRESS_FIELDS;
  const fields = facts.header.fields
    .filter(
      (field) => visibleFields.has(field.key) && field.key !== 'subject' && !field.key.startsWith('content-'),
    )
    .filter((field) => !replacedFields.includes(field.key))
    .map(terminatedField);
  const subjectKey = facts.ownCopyFor === null ? 'subject' : 'copySubject';
  const subject = facts.subject ?? t(`pdfCarrier.${subjectKey}`, { sender: facts.sender });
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

export function carrierText(
  facts: Pick<CarrierFacts, 'language' | 'sender' | 'mailText' | 'button'>,
): string {
  const { language, sender, mailText, button } = facts;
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
