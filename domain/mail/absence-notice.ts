/** Recognises the text of an out-of-office reply: it is short, says that its author is away, and quotes nothing. Pure. */
import { extractHtmlText } from '#domain/formats/html/html-tokens.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { decodeTextPart, findOpeningTexts, isHtml } from './structure/text-parts.ts';

/** Leaves room for two languages, a signature and a disclaimer. */
const TEXT_CHARS_MAX = 3000;
/** Outlook wraps a few lines in tens of kilobytes of styles. */
const PART_BYTES_MAX = 128 * 1024;

/** First-person phrases only, so that a message about someone else's absence does not match. */
const ABSENCE_PHRASES = [
  /\bout of (?:the |my )?office\b/i,
  /\b(?:I am|I['’]m|I will be|I['’]ll be) (?:\w+ly )?(?:away|absent|back|unavailable|not (?:available|in the office)|travell?ing|on (?:\w+ )?(?:leave|holiday|vacation))\b/i,
  /\b(?:ich bin|bin ich|ich befinde mich|befinde ich mich)\b[^!?]{0,80}(?:abwesend|nicht (?:im (?:büro|haus|dienst)|erreichbar)|außer haus|im urlaub|in elternzeit|wieder (?:erreichbar|für sie da))/i,
  /\b(?:ik ben|ben ik)\b[^!?]{0,80}(?:afwezig|niet (?:aanwezig|bereikbaar|op kantoor)|(?:op|met) (?:vakantie|verlof)|weer (?:aanwezig|bereikbaar))/i,
  /\bje (?:suis|serai)\b[^.]{0,40}(?:absent|en congé|en vacances|de retour|en déplacement)/i,
];

const QUOTATION_PATTERNS = [
  /^[ \t]*>/m,
  /^[ \t]*(?:from|von|van|de|subject|betreff|onderwerp|objet) ?:/im,
  /\b(?:wrote|schrieb|schreef|écrit|geschrieben)\b.{0,100}:/i,
  /original message|ursprüngliche nachricht|oorspronkelijk bericht|message d['’]origine/i,
];

/** Returns the notice as plain text, or null if the message is anything else. */
export function extractAbsenceNotice(octets: Octets, root: MimeEntity): string | null {
  const parts = findOpeningTexts(octets, root);
  const part = parts.find((candidate) => !isHtml(candidate)) ?? parts[0];
  if (!part || part.end - part.bodyStart > PART_BYTES_MAX) return null;
  const source = decodeTextPart(octets, part);
  if (source === null) return null;
  const text = (isHtml(part) ? htmlToPlainText(source) : source).trim();
  if (text.length > TEXT_CHARS_MAX || QUOTATION_PATTERNS.some((pattern) => pattern.test(text))) return null;
  const line = text.replace(/\s+/g, ' ');
  return ABSENCE_PHRASES.some((phrase) => phrase.test(line)) ? text : null;
}

function htmlToPlainText(html: string): string {
  const marked = html
    .replace(/\s+/g, ' ')
    .replace(/<(?=br\b|\/(?:p|div|tr|li)>)/gi, '\n<')
    .replace(/<(?=blockquote\b)/gi, '\n&gt; <');
  return extractHtmlText(marked)
    .split('\n')
    .map((line) => line.trim())
    .join('\n')
    .replace(/\n{3,}/g, '\n\n');
}
