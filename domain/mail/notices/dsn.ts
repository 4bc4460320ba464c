/**
 * Builds delivery status notifications (RFC 3464, in an RFC 6522 multipart/report) for failed, delayed and relayed
 * messages.
 *
 * Unless it is given the content, a report quotes only a few header fields. For a message that was decrypted here it
 * quotes only the ID and date, because whoever submitted the ciphertext must learn nothing from it. The caller sends
 * the report from the null sender, and never in response to a message from the null sender (RFC 3834 §2, RFC 5321
 * §6.1).
 */

import { Buffer } from 'node:buffer';
import { getDomain } from '#domain/formats/address/address.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import {
  addressField,
  firstValue,
  formatHeaderDate,
  type Header,
  HeaderField,
  namedAddressField,
  structuredField,
  textField,
} from '#domain/formats/mime/header.ts';
import { normaliseField } from '#domain/formats/mime/normalise-field.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { decodeSubject, withoutConfirmationCodes } from '#domain/formats/mime/subject.ts';
import { asciiBytes, isAscii, latin1Text, utf8Bytes } from '#domain/formats/mime/text.ts';
import type { BrowserLocale } from '#domain/formats/smtp/envelope.ts';
import type { Language } from '#domain/kernel/language.ts';
import { HIDDEN_SUBJECT } from '#domain/mail/headers/header-protection.ts';
import { formatZonedTime, parseDateFieldMs } from '#domain/partners/notices/date-format.ts';
import { gatewayName } from '#domain/partners/notices/layout-texts.ts';
import { buildNoticeBody } from '#domain/partners/notices/notice-body.ts';
import type { Letterhead } from '#domain/partners/notices/notice-content.ts';
import { formatNoticeSubject } from '#domain/partners/notices/notice-subject.ts';
import { applyCustomText, type NoticeText } from '#domain/partners/notices/notice-template.ts';
import { buildLetterhead } from '#domain/partners/pdf/template-letterhead.ts';
import { EMPTY_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import { browserReportText } from './browser-report.ts';
import { causeOfStatus, type FailureCause } from './failure-cause.ts';
import { type ReportKind, reportLanguages, reportTexts } from './report-texts.ts';

export interface DsnRecipient {
  readonly address: string;
  /** RFC 3461 §4.2, with xtext decoded: `rfc822;user@host`. */
  readonly orcpt: string | null;
  /** RFC 3463, e.g. `5.1.1`. */
  readonly status: string;
  /** A one-line explanation. The gateway's own texts are given in every language. */
  readonly text: string | Record<Language, string>;
  /** The next hop's reply, if `failed` or `delayed` resulted from an SMTP dialogue. */
  readonly remote?: { readonly mta: string; readonly reply: string };
  /** For `delayed`: when delivery attempts will stop. */
  readonly retryUntilMs?: number;
  /** For a browser's user, who sees these instead of `text`. The cause defaults to that of `status`. */
  readonly cause?: FailureCause | undefined;
  readonly remark?: string | undefined;
  /** For a browser's user: the total size of attachments that the next hop would accept. */
  readonly filesBytesMax?: number | undefined;
}

interface DsnInput {
  readonly kind: ReportKind;
  /** The gateway's own name. */
  readonly reportingMta: string;
  /** The domain of the report's From address. Defaults to the gateway's own name. */
  readonly fromDomain?: string | undefined;
  /** The canonical envelope sender, who receives the report. */
  readonly sender: string;
  readonly envid: string | null;
  readonly arrivalMs: number;
  readonly nowMs: number;
  /** For the time at which the message was sent. Defaults to UTC. */
  readonly timeZone?: string;
  /** With its angle brackets. */
  readonly messageId: string;
  readonly boundary: string;
  readonly recipients: readonly DsnRecipient[];
  /** The header of the original message, or null if it is unavailable. */
  readonly original: Header | null;
  /** The full message, to be returned in place of its header (RFC 3461 §4.3). */
  readonly content?: Uint8Array | undefined;
  /** The message was decrypted here, so even its header fields may be confidential. */
  readonly wasDecrypted?: boolean;
  /** The report contains one text per language; the first language is used for the subject. */
  readonly languages?: readonly Language[];
  /** Defaults to a neutral one. */
  readonly letterhead?: Letterhead | undefined;
  /** An external sender may be forged, so the report stays small: it has no logo. */
  readonly isExternalSender?: boolean;
  /** Set if the sender is an external user who wrote the message in a browser. The report then comes from the organisation. */
  readonly browserLocale?: BrowserLocale | undefined;
  /** For that sender: an address in the mail domain that they wrote to. Defaults to the first recipient. */
  readonly localAddress?: string;
  /** The custom texts of the sender's mail domain, if any. */
  readonly customText?: Partial<Record<Language, NoticeText>> | undefined;
}

const SUBJECT_CHARACTERS_MAX = 200;
const REASON_CHARACTERS_MAX = 500;
/** RFC 5322 §2.1.1. */
const LINE_OCTETS_MAX = 998;
/** Leaves room on the line for the field's name. */
const STATUS_VALUE_CHARACTERS_MAX = 900;

/** Reports are small, so all chunks are built at once. */
export function buildDsn(input: DsnInput): Uint8Array[] {
  const languages = input.languages ?? reportLanguages(undefined);
  const encoding = input.content && detectTransferEncoding(input.content);
  const from = `MAILER-DAEMON@${input.fromDomain ?? input.reportingMta}`;
  const branded = brandedPart(input, from);
  const { subject, toEntity } =
    branded ?? humanReadablePart(input, from, { languages, hasContent: Boolean(encoding) });
  const fromName = branded?.company ?? (input.isExternalSender ? null : gatewayName(languages[0] ?? 'en'));
  const fields: Uint8Array[] = [
    structuredField('Date', formatHeaderDate(input.nowMs)),
    fromName === null
      ? structuredField('From', `Mail Delivery System <${from}>`)
      : namedAddressField('From', fromName, from),
    addressField('To', input.sender),
    textField('Subject', subject),
    structuredField('Message-ID', input.messageId),
    structuredField('Auto-Submitted', 'auto-replied'), // RFC 3834 §5
    ...referenceFields(input.original),
    structuredField('MIME-Version', '1.0'),
  ];
  const parts = [toEntity(), statusPart(input)];
  if (input.content && encoding) {
    // RFC 2045 §6.4: an enclosing entity declares the widest encoding of its parts.
    const declared = encoding === '8bit' ? [structuredField('Content-Transfer-Encoding', encoding)] : [];
    fields.push(...declared);
    parts.push(
      entityChunks(Buffer.concat([structuredField('Content-Type', 'message/rfc822'), ...declared]), [
        input.content,
      ]),
    );
  } else if (input.original !== null) {
    parts.push(originalPart(input.original, input.wasDecrypted ? QUOTED_WHEN_DECRYPTED : QUOTED_AS_RECEIVED));
  }
  const type = 'multipart/report; report-type=delivery-status';
  return [...multipart(Buffer.concat(fields), type, input.boundary, parts)];
}

/** Null for binary content, which message/rfc822 cannot carry over every hop (RFC 2046 §5.2.1). */
function detectTransferEncoding(content: Uint8Array): '7bit' | '8bit' | null {
  const text = latin1Text(content);
  if (text.split('\r\n').some((line) => line.length > LINE_OCTETS_MAX || /[\0\r\n]/.test(line))) return null;
  return isAscii(text) ? '7bit' : '8bit';
}

/** Empty if the report must not disclose the subject, or if encryption has hidden it. */
function quotableSubject({ original, wasDecrypted }: DsnInput): string {
  if (original === null || wasDecrypted) return '';
  const subject = toSingleLine(withoutConfirmationCodes(decodeSubject(original)), SUBJECT_CHARACTERS_MAX);
  return subject === HIDDEN_SUBJECT ? '' : subject;
}

/** RFC 5322 §3.6.4. Returns no fields if the Message-ID is missing or unusual. */
export function referenceFields(original: Header | null): Uint8Array[] {
  const id = original === null ? null : firstValue(original, 'message-id');
  // Printable ASCII other than angle brackets, between angle brackets.
  if (id === null || !/^<[\x21-\x3b\x3d\x3f-\x7e]{3,900}>$/.test(id)) return [];
  return [structuredField('In-Reply-To', id), structuredField('References', id)];
}

/** Null unless the sender wrote the message in a browser. Such a sender has proved their address, so the logo is included. */
function brandedPart(
  input: DsnInput,
  from: string,
): (ReturnType<typeof buildNoticeBody> & { readonly company: string }) | null {
  const { kind, browserLocale: locale, sender: to, arrivalMs: sentAtMs } = input;
  if (!locale || kind === 'relayed') return null;
  const { language } = locale;
  const recipients = input.recipients.map(({ address, status, cause, remark, filesBytesMax }) => ({
    address,
    cause: cause ?? causeOfStatus(status),
    remark: remark && toSingleLine(remark, REASON_CHARACTERS_MAX),
    filesBytesMax,
  }));
  const { localAddress = recipients[0]?.address ?? from } = input;
  const letterhead =
    input.letterhead ?? buildLetterhead(EMPTY_TEMPLATE, undefined, getDomain(localAddress), language);
  const content = browserReportText({ kind, locale, sentAtMs, recipients, letterhead, localAddress });
  return {
    ...buildNoticeBody({ kind, language, content, from, to }, letterhead),
    company: letterhead.company,
  };
}

/** RFC 6522 §3 allows a multipart/alternative here. */
function humanReadablePart(
  input: DsnInput,
  from: string,
  { languages, hasContent }: { readonly languages: readonly Language[]; readonly hasContent: boolean },
): ReturnType<typeof buildNoticeBody> {
  const { kind, sender: to, fromDomain = input.reportingMta, original, timeZone = 'UTC' } = input;
  const [language = 'en'] = languages;
  // Many clients do not show the quoted fields, and a sender may have sent several messages.
  const originalSubject = quotableSubject(input);
  const sentAtMs = parseDateFieldMs((original && firstValue(original, 'date')) ?? '') ?? input.arrivalMs;
  const texts = languages.map((textLanguage) =>
    reportText({
      ...input,
      language: textLanguage,
      originalSubject,
      sentAt: formatZonedTime(sentAtMs, textLanguage, timeZone),
      hasContent,
      customText: input.customText?.[textLanguage],
    }),
  );
  const content = {
    subject: texts[0]?.subject ?? '',
    text: texts.map(({ text }) => text).join('\n\n--\n\n'),
  };
  const letterhead = input.letterhead ?? buildLetterhead(EMPTY_TEMPLATE, undefined, fromDomain, language);
  return buildNoticeBody(
    { kind, language, content, from, to },
    input.isExternalSender ? { ...letterhead, logo: null } : letterhead,
  );
}

interface ReportTextInput extends Pick<DsnInput, 'isExternalSender'> {
  readonly kind: ReportKind;
  readonly language: Language;
  /** The original subject; empty if the report must not disclose it. */
  readonly originalSubject: string;
  readonly sentAt: string;
  readonly recipients: readonly Pick<DsnRecipient, 'address' | 'text' | 'status'>[];
  readonly customText?: NoticeText | undefined;
  /** The full message is attached. */
  readonly hasContent?: boolean;
}

/** The human-readable part of a report, in one language. */
export function reportText(input: ReportTextInput): NoticeText {
  const { kind, language, originalSubject, sentAt, recipients, customText, hasContent } = input;
  const t = reportTexts(language);
  const title = t(`kinds.${kind}.subject`);
  const lines = recipients.map(({ address, text, status }) => {
    const reason = toSingleLine(typeof text === 'string' ? text : text[language], REASON_CHARACTERS_MAX);
    // A server's reply usually has the status code already.
    const hasStatus = reason.split(/[ -]/).includes(status);
    return `  ${address}\n    ${hasStatus ? reason : `${reason} (${status})`}`;
  });
  const closing = t(
    hasContent && kind === 'failed' ? 'kinds.failed.closingWithContent' : `kinds.${kind}.closing`,
  );
  const named = input.isExternalSender ? [] : recipients.map(({ address }) => address);
  const builtIn = {
    subject: formatNoticeSubject(language, title, { subject: originalSubject, recipients: named, sentAt }),
    text: [
      t(`kinds.${kind}.greeting`),
      '',
      t('sentAt', { time: sentAt }),
      '',
      t(`kinds.${kind}.recipients`),
      ...lines,
      '',
      closing,
    ].join('\n'),
  };
  return applyCustomText(customText, builtIn, { recipients: lines.join('\n'), subject: originalSubject });
}

/** RFC 3464 §2: the per-message fields, then a group of fields for each recipient. */
function statusPart(input: DsnInput): Iterable<Uint8Array> {
  const groups: Uint8Array[] = [];
  if (input.envid !== null) groups.push(statusField('Original-Envelope-Id', input.envid));
  groups.push(statusField('Reporting-MTA', `dns; ${input.reportingMta}`));
  groups.push(statusField('Arrival-Date', formatHeaderDate(input.arrivalMs)));
  for (const recipient of input.recipients) {
    groups.push(asciiBytes('\r\n'));
    if (recipient.orcpt !== null)
      groups.push(statusField('Original-Recipient', formatTypedAddress(recipient.orcpt)));
    groups.push(statusField('Final-Recipient', formatTypedAddress(`rfc822;${recipient.address}`)));
    groups.push(statusField('Action', input.kind));
    groups.push(statusField('Status', recipient.status));
    if (recipient.remote !== undefined) {
      groups.push(statusField('Remote-MTA', `dns; ${recipient.remote.mta}`));
      groups.push(statusField('Diagnostic-Code', `smtp; ${recipient.remote.reply}`));
    }
    if (input.kind === 'delayed' && recipient.retryUntilMs !== undefined) {
      groups.push(statusField('Will-Retry-Until', formatHeaderDate(recipient.retryUntilMs)));
    }
  }
  return entityChunks(structuredField('Content-Type', 'message/delivery-status'), groups);
}

/** Forces untrusted text (a reply, an ORCPT) into one printable ASCII line, because building a report must never fail. */
export const statusField = (name: string, value: string): Uint8Array =>
  structuredField(name, toSingleLine(value, STATUS_VALUE_CHARACTERS_MAX).replace(/[^\x20-\x7e]/g, '?'));

function toSingleLine(text: string, charactersMax: number): string {
  return text
    .replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]+/g, ' ')
    .replace(/ {2,}/g, ' ')
    .trim()
    .slice(0, charactersMax);
}

/** RFC 3464 §2.3.2; a non-ASCII address has the type `utf-8` and an ASCII form (RFC 6533 §3 `utf-8-addr-xtext`). */
export function formatTypedAddress(typed: string): string {
  const semicolon = typed.indexOf(';');
  const type = typed.slice(0, semicolon).trim() || 'rfc822';
  const address = typed.slice(semicolon + 1).trim();
  if (isAscii(address)) return `${type}; ${address}`;
  const ascii = Array.from(address, (c) =>
    isAscii(c) && c !== '\\' ? c : `\\x{${c.codePointAt(0)!.toString(16).toUpperCase()}}`,
  );
  return `utf-8; ${ascii.join('')}`;
}

/** The fields by which senders recognise their message. Never Bcc, Received or anything that a rule added. */
const QUOTED_AS_RECEIVED = ['date', 'from', 'to', 'cc', 'subject', 'message-id', 'in-reply-to', 'references'];
const QUOTED_WHEN_DECRYPTED = ['date', 'message-id'];
/** Long recipient lists are not repeated. */
const QUOTED_FIELD_CHARACTERS_MAX = 2_000;
/** The recommended line length of RFC 5322 §2.1.1. */
const QUOTED_LINE_OCTETS = 78;

/** RFC 6522 §4 */
function originalPart(original: Header, quoted: readonly string[]): Iterable<Uint8Array> {
  const fields = original.fields.filter((field) => quoted.includes(field.key)).map(quotedField);
  return entityChunks(structuredField('Content-Type', 'text/rfc822-headers'), fields);
}

/** Quotes a field as it appears in the message, encoded words included, but without overlong lines or stray line breaks. */
function quotedField(field: HeaderField): Uint8Array {
  const value = toSingleLine(field.value, QUOTED_FIELD_CHARACTERS_MAX);
  const raw = utf8Bytes(`${field.name}: ${value}\r\n`);
  const normalised = normaliseField(new HeaderField(raw, field.name.length, 0), QUOTED_LINE_OCTETS);
  // A non-ASCII local part has no ASCII form. The field is only for display here, so encode it as text.
  return isAscii(latin1Text(normalised)) ? normalised : textField(field.name, value);
}
