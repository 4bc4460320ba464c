/**
 * The message that carries a PDF: the addresses, a generic text and the PDF, but none of the original content.
 *
 * Header fields are copied from an allowlist, because fields such as Outlook's Thread-Topic repeat the subject.
 */

import { Buffer } from 'node:buffer';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import {
  addressField,
  firstValue,
  type Header,
  structuredField,
  textField,
} from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { formatParameter } from '#domain/formats/mime/parameters.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import type { Language } from '#domain/kernel/language.ts';
import { formatDay } from '../notices/date-format.ts';
import { buildNoticeBody } from '../notices/notice-body.ts';
import type { Letterhead, Notice, NoticeContent } from '../notices/notice-content.ts';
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

export interface CarrierInput {
  /** The original header, without Bcc and subject commands. */
  readonly header: Header;
  /** Lower-case names of the fields that a rule added; these are meant to be visible. */
  readonly addedFields: readonly string[];
  /** Null for a generic subject. */
  readonly subject: string | null;
  readonly sender: string;
  readonly recipient: string;
  /** Display names. */
  readonly fromName?: string | undefined;
  readonly toName?: string | undefined;
  /** Set for an external user's copy of their own reply, which is addressed to them rather than sent in their name. */
  readonly ownCopyRecipient: string | null;
  readonly language: Language;
  readonly letterhead: Letterhead;
  /** What the button in the PDF opens: the reply form (`answer`) or the message in webmail (`letter`). Null for no button. */
  readonly button: 'answer' | 'letter' | null;
  /** The message in webmail, and the page for a forgotten password. */
  readonly links?: { readonly read?: string | undefined; readonly forgot?: string | undefined };
  /** The attachments are in webmail instead of the PDF. */
  readonly hasLinkedFiles?: boolean;
  /** The recipient gets the password by SMS, not from the sender. */
  readonly isPasswordSentBySms?: boolean;
  readonly boundary: string;
  readonly pdf: Iterable<Uint8Array>;
}

/** Yields the whole message as 7-bit chunks. Iterates over the PDF once. */
export function buildCarrierMessage(input: CarrierInput): Generator<Uint8Array> {
  const t = noticeTexts(input.language);
  const fields = copyVisibleFields(input);
  const body = buildNoticeBody(chooseNotice(input), input.letterhead);
  const outer = Buffer.concat([
    ...fields,
    ...(input.ownCopyRecipient === null
      ? []
      : [addressField('From', input.sender), addressField('To', input.ownCopyRecipient)]),
    textField('Subject', input.subject ?? body.subject),
    structuredField('MIME-Version', '1.0'),
  ]);
  const parts = [body.toEntity(), pdfPart(t('pdfCarrier.fileName'), input.pdf)];
  return multipart(outer, 'multipart/mixed', input.boundary, parts);
}

function copyVisibleFields({ header, addedFields, ownCopyRecipient }: CarrierInput): Uint8Array[] {
  const visibleFields = new Set([...OUTER_FIELDS, ...addedFields]);
  const replacedFields = ownCopyRecipient === null ? [] : ADDRESS_FIELDS;
  return header.fields
    .filter(({ key }) => visibleFields.has(key) && key !== 'subject' && !key.startsWith('content-'))
    .filter(({ key }) => !replacedFields.includes(key))
    .map(terminatedField);
}

function chooseNotice(input: CarrierInput): Notice {
  const { language, sender, fromName, toName } = input;
  const addresses = { language, from: sender, to: input.recipient };
  if (input.ownCopyRecipient !== null) {
    const content = ownCopyNotice(language, formatToAddresses(input.header) || sender);
    return { ...addresses, kind: 'pdfCopy', content };
  }
  const content = carrierNotice({ ...input, sender: fromName ?? sender });
  return { ...addresses, fromName, toName, kind: 'pdfCarrier', content };
}

function formatToAddresses(header: Header): string {
  const list = parseAddressList(firstValue(header, 'to') ?? '');
  return list.ok ? list.mailboxes.map(({ address }) => address.text).join(', ') : '';
}

export function carrierNotice({
  language,
  sender,
  button,
  links: { read, forgot } = {},
  isPasswordSentBySms,
  hasLinkedFiles,
}: Pick<
  CarrierInput,
  'language' | 'sender' | 'button' | 'links' | 'hasLinkedFiles' | 'isPasswordSentBySms'
>): NoticeContent {
  const t = noticeTexts(language);
  const passwordHint = t(isPasswordSentBySms ? 'pdfCarrier.passwordBySms' : 'pdfCarrier.password');
  const buttonHint = t(`pdfCarrier.button.${button ?? 'none'}`);
  return {
    subject: t('pdfCarrier.subject', { sender }),
    text: t(hasLinkedFiles ? 'pdfCarrier.linkedText' : 'pdfCarrier.text', { sender }),
    buttons: [
      ...(read ? [{ label: t('pdfCarrier.read'), url: read }] : []),
      ...(forgot ? [{ label: t('pdfCarrier.forgot'), url: forgot, isSecondary: true }] : []),
    ],
    details: `${passwordHint}\n\n${buttonHint}`,
  };
}

/** The text without salutation, closing and footer, as the PDF template's preview shows it. */
export function carrierText(
  input: Parameters<typeof carrierNotice>[0] & { readonly mailText: string },
): string {
  const { text, details } = carrierNotice(input);
  return [input.mailText, text, details].filter(Boolean).join('\n\n');
}

/** The text of an external user's copy of their own reply. */
export function ownCopyNotice(language: Language, sender: string): NoticeContent {
  const t = noticeTexts(language);
  return { subject: t('pdfCarrier.copySubject', { sender }), text: t('pdfCarrier.copyText', { sender }) };
}

/** Precedes the first PDF if the recipient is to choose the password. */
export function pdfInvitationNotice(
  language: Language,
  input: {
    readonly sender: string;
    readonly link: string;
    readonly untilMs: number;
    readonly timeZone: string;
    readonly isReminder: boolean;
  },
): NoticeContent {
  const t = noticeTexts(language);
  const { sender, link, untilMs, timeZone, isReminder } = input;
  return {
    subject: t(isReminder ? 'pdfInvitation.reminder' : 'pdfInvitation.subject', { sender }),
    text: t('pdfInvitation.text', { sender }),
    buttons: [{ label: t('buttons.choosePassword'), url: link }],
    details: t('pdfInvitation.details', { until: formatDay(untilMs, language, timeZone) }),
  };
}

function pdfPart(fileName: string, pdf: Iterable<Uint8Array>): Iterable<Uint8Array> {
  const fields = Buffer.concat([
    structuredField('Content-Type', `application/pdf; ${formatParameter('name', fileName)}`),
    structuredField('Content-Disposition', `attachment; ${formatParameter('filename', fileName)}`),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return entityChunks(fields, encodeBase64(pdf));
}
