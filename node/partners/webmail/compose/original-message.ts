/** Loads the message being replied to or forwarded: its quoted text and, for a forward, its attachments. */

import { fieldsNamed } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Language } from '#domain/kernel/language.ts';
import { parseTextLines } from '#domain/kernel/text/text-lines.ts';
import { formatZonedTime } from '#domain/partners/notices/date-format.ts';
import { readPartText } from '#domain/partners/pdf/message-content.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { extensionForType } from '#node/formats/pdf/attach.ts';
import type { ForwardedFile } from '#node/partners/page-kit/message-upload.ts';
import {
  listMessageFiles,
  type ParsedMessage,
  parseMessage,
  replyToAddresses,
} from '#node/partners/webmail/mailbox/message-parts.ts';
import type { OpenMailbox } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import { webmailTexts } from '../mailbox/texts.ts';
import type { ComposeKind } from './compose-form.ts';
import { type HtmlText, htmlToText } from './html-to-text.ts';

interface QuotedMessage {
  readonly from: string;
  readonly to: string;
  readonly subject: string;
  readonly date: string;
  readonly text: string;
}

/** Longer quotes are truncated. The recipient of a reply has the original. */
const QUOTE_CHARS_MAX = 100_000;

function formatQuotedText(text: string): string {
  const kept = text.slice(0, QUOTE_CHARS_MAX).replace(/\r\n?/g, '\n').trimEnd();
  return text.length > QUOTE_CHARS_MAX ? `${kept}\n[…]` : kept;
}

export function formatReplyQuote(language: Language, { from, date, text }: QuotedMessage): string {
  const t = webmailTexts(language);
  const lines = formatQuotedText(text)
    .split('\n')
    .map((line) => (line.startsWith('>') ? `>${line}` : `> ${line}`.trimEnd()));
  return `\n\n${t('quote.wrote', { date, from })}\n${lines.join('\n')}\n`;
}

export function formatForwardQuote(language: Language, message: QuotedMessage): string {
  const t = webmailTexts(language);
  const fields = ['from', 'to', 'date', 'subject'] as const;
  const head = fields.map((field) => `${t(`quote.${field}`)}: ${message[field]}`).join('\n');
  return `\n\n---------- ${t('quote.forwarded')} ----------\n${head}\n\n${formatQuotedText(message.text)}\n`;
}

export interface OriginalMessage {
  readonly header: MessageHeader;
  /** The Reply-To addresses, if any. */
  readonly replyTo: readonly string[];
  readonly references: string;
  /** What goes below the partner's own text. */
  readonly quoted: string;
  readonly forwarded: readonly ForwardedFile[];
  close(): void;
}

/** The caller must close the result. Returns null if the message no longer exists. */
export async function loadOriginal(
  mailbox: OpenMailbox,
  name: string,
  { kind, language, timeZone }: { kind: ComposeKind; language: Language; timeZone: string },
): Promise<OriginalMessage | null> {
  const message = await mailbox.openMessage(name);
  if (!message) return null;
  try {
    const { header, close } = message;
    const parsed = parseMessage(message.octets);
    const isForward = kind === 'forward';
    const date = formatZonedTime(header.atMs, language, timeZone);
    const texts = parsed?.content.texts.map((part) => extractReadableText(parsed.octets, part)) ?? [];
    const text = texts.map((part) => (part.isTruncated ? `${part.text}\n[…]` : part.text)).join('\n\n');
    const references = parsed ? fieldsNamed(parsed.entity.header, 'references') : [];
    const formatQuote = isForward ? formatForwardQuote : formatReplyQuote;
    const isQuoteTruncated = text.length > QUOTE_CHARS_MAX;
    return {
      header,
      replyTo: parsed ? replyToAddresses(parsed) : [],
      references: references.map(({ value }) => sanitizeLine(value)).join(' '),
      quoted: formatQuote(language, { ...header, date, text }),
      forwarded: isForward
        ? collectForwardedFiles(parsed, message.octets, { texts, isQuoteTruncated, language })
        : [],
      close,
    };
  } catch (error) {
    message.close();
    throw error;
  }
}

/** The text that the page shows, without markup. */
function extractReadableText(octets: Octets, part: MimeEntity): HtmlText {
  const { text, isTruncated } = readPartText(octets, part);
  const { value: type, parameters } = part.contentType;
  if (type === 'text/html') {
    const converted = htmlToText(text);
    return { ...converted, isTruncated: isTruncated || converted.isTruncated };
  }
  if (parameters.get('format')?.toLowerCase() !== 'flowed') return { text, isTruncated, images: [] };
  const lines = parseTextLines(text, true, parameters.get('delsp')?.toLowerCase() === 'yes');
  const joined = lines.map((line) =>
    line.depth === 0 ? line.text : `${'>'.repeat(line.depth)} ${line.text}`,
  );
  return { text: joined.join('\n'), isTruncated, images: [] };
}

/** The attachments, the inline images, and the text parts if the quote is truncated. An unparsable message is attached whole. */
function collectForwardedFiles(
  parsed: ParsedMessage | null,
  octets: Octets,
  {
    texts,
    isQuoteTruncated,
    language,
  }: { texts: readonly HtmlText[]; isQuoteTruncated: boolean; language: Language },
): ForwardedFile[] {
  if (!parsed) return [{ name: 'message.eml', type: 'application/octet-stream', chunks: octets.chunks() }];
  const truncatedTexts = parsed.content.texts.filter((_, i) => isQuoteTruncated || texts[i]?.isTruncated);
  const files = listMessageFiles(parsed, { truncatedTexts }, language).map(({ name, type, content }) => ({
    name,
    type,
    chunks: { [Symbol.iterator]: () => content()[Symbol.iterator]() },
  }));
  const images = texts
    .flatMap((text) => text.images)
    .map(({ type, base64 }, i) => ({
      name: `${PDF_LABELS[language].picture} ${i + 1}${extensionForType(type)}`,
      type,
      chunks: [Buffer.from(base64, 'base64')],
    }));
  return [...files, ...images];
}
