/**
 * Inserts the report about a message's protection into its body, for readers who do not look at headers.
 *
 * The notice goes into both the plain text and the HTML, above or below the author's text. A message that is still
 * signed or encrypted for the reader's mail client is left unchanged, because the client reports the result itself.
 */

import { findBodyRange } from '#domain/formats/html/html-body.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Language } from '#domain/kernel/language.ts';
import { escapeHtml } from '#domain/kernel/text/escape-html.ts';
import { applyCustomText, type NoticeText } from '#domain/partners/notices/notice-template.ts';
import {
  decodeTextPart,
  findOpeningTexts,
  isHtml,
  type Replacement,
  replaceText,
  streamWithReplacements,
} from '../structure/text-parts.ts';
import { statusTexts } from './status-texts.ts';

export function bodyNotice(status: string, language: Language, customText: NoticeText | undefined): string {
  const builtIn = { subject: '', text: statusTexts(language)('bodyFrame', { status }) };
  return applyCustomText(customText, builtIn, { status }).text;
}

export interface BodyNotice {
  readonly text: string;
  /** A URL in the text that becomes a link in HTML. */
  readonly link?: string;
  /** Makes that link a button with this label. */
  readonly label?: string;
}

/** The message in chunks, or null if it has no text part that can take the notice. */
export function withBodyNotice(
  octets: Octets,
  root: MimeEntity,
  notice: BodyNotice,
  position: 'top' | 'bottom',
): Iterable<Uint8Array> | null {
  const replaced = textsWithNotice(octets, root, notice, position);
  return replaced.length === 0 ? null : streamWithReplacements(octets, root, replaced);
}

export function textsWithNotice(
  octets: Octets,
  root: MimeEntity,
  notice: BodyNotice,
  position: 'top' | 'bottom',
): Replacement[] {
  return findOpeningTexts(octets, root).flatMap((part) => {
    const text = decodeTextPart(octets, part);
    if (text === null) return [];
    return [
      replaceText(
        part,
        isHtml(part) ? insertIntoHtml(text, notice, position) : insertIntoText(text, notice.text, position),
      ),
    ];
  });
}

const insertIntoText = (text: string, notice: string, position: 'top' | 'bottom'): string =>
  position === 'top' ? `${notice}\n\n${text}` : `${text.trimEnd()}\n\n${notice}\n`;

/** Inline `!important` styles take precedence over the message's own, so the message cannot hide the notice. */
const NOTICE_STYLE = [
  'display:block',
  'visibility:visible',
  'opacity:1',
  'position:static',
  'margin:0 0 12px 0',
  'padding:8px 12px',
  'border:1px solid #5b6b7b',
  'background:#eef2f6',
  'color:#1b2733',
  'font:14px/1.4 sans-serif',
  'text-indent:0',
  'height:auto',
  'max-height:none',
]
  .map((rule) => `${rule} !important`)
  .join(';');

const BUTTON_STYLE =
  'display:inline-block;margin:8px 0 4px;padding:10px 18px;border-radius:6px;background:#1b2733;color:#ffffff;font-weight:bold;text-decoration:none';

function insertIntoHtml(html: string, { text, link, label }: BodyNotice, position: 'top' | 'bottom'): string {
  const address = link === undefined ? '' : escapeHtml(link);
  const anchor =
    label === undefined
      ? `<a href="${address}">${address}</a>`
      : `<a href="${address}" style="${BUTTON_STYLE}">${escapeHtml(label)}</a>`;
  const lines = text.split('\n').map((line) => (line === link ? anchor : escapeHtml(line)));
  const noticeHtml = `<div style="${NOTICE_STYLE}">${lines.join('<br>')}</div>`;
  const { start, end } = findBodyRange(html);
  const offset = position === 'top' ? start : end;
  return `${html.slice(0, offset)}${noticeHtml}${html.slice(offset)}`;
}
