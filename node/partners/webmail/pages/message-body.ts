/**
 * Renders a message's parts as HTML: for its page, where the message's own HTML goes into frames, and as one document
 * for printing.
 */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { TextLine } from '#domain/kernel/text/text-lines.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import type { Invitation } from '#node/formats/pdf/invitation.ts';
import { type Html, html } from '#node/partners/page-kit/html.ts';
import type { MessagePart } from '#node/partners/webmail/mailbox/message-parts.ts';
import { webmailTexts } from '../mailbox/texts.ts';

const URL_PATTERN = /\bhttps?:\/\/[^\s<>"'`\u2066-\u2069]{1,2000}/gi;
/** Trailing punctuation belongs to the sentence, not to the URL. */
const TRAILING_PUNCTUATION = /[.,;:!?)\]}»”’*_]+$/;

export function textHtml(lines: readonly TextLine[], depth = 0): Html {
  const blocks: Html[] = [];
  for (let i = 0; i < lines.length;) {
    let end = i;
    if (lines[i]!.depth > depth) {
      while (end < lines.length && lines[end]!.depth > depth) end += 1;
      blocks.push(html`<blockquote>${textHtml(lines.slice(i, end), depth + 1)}</blockquote>`);
    } else if (lines[i]!.text.trim() === '') end += 1;
    else {
      while (end < lines.length && lines[end]!.depth === depth && lines[end]!.text.trim() !== '') end += 1;
      const text = lines.slice(i, end).map((line) => line.text.trimEnd());
      blocks.push(html`<p class="plain" dir="auto">${linkify(text.join('\n'))}</p>`);
    }
    i = end;
  }
  return html`${blocks}`;
}

function linkify(text: string): Html {
  const pieces: Html[] = [];
  let offset = 0;
  for (const { 0: match, index } of text.matchAll(URL_PATTERN)) {
    const address = match.replace(TRAILING_PUNCTUATION, '');
    if (!URL.canParse(address)) continue;
    pieces.push(
      html`${text.slice(offset, index)}<a href="${address}" target="_blank" rel="noopener noreferrer">${address}</a>`,
    );
    offset = index + address.length;
  }
  return html`${pieces}${text.slice(offset)}`;
}

/** The frame's height in pixels when no script can measure it. */
const FRAME_HEIGHT_MIN = 160;
const FRAME_HEIGHT_MAX = 8_000;

/** Overestimate, since a text that is cut off by its frame could be mistaken for the whole. */
const HEIGHT_MARGIN = 1.3;
const frameHeight = (heightPx: number): number =>
  Math.round(Math.min(FRAME_HEIGHT_MAX, Math.max(FRAME_HEIGHT_MIN, heightPx * HEIGHT_MARGIN)));

interface PartUrls {
  /** The URL of the message's nth HTML part. */
  frame(frameIndex: number): string;
  picture(entity: MimeEntity): string | null;
}

export function renderPartsForPage(
  parts: readonly MessagePart[],
  language: Language,
  urls: PartUrls,
): readonly Html[] {
  let frameIndex = -1;
  return parts.map((part) => {
    if (part.kind === 'html') {
      frameIndex += 1;
      const height = frameHeight(part.sanitised.heightPx);
      const scrollHint = webmailTexts(language)('mailbox.scrollSideways');
      const hint = part.sanitised.hasTables
        ? html`<noscript><p class="hint">${scrollHint}</p></noscript>`
        : null;
      return html`${hint}<iframe data-sideways="${scrollHint}" class="foreign${part.sanitised.hasColours ? ' coloured' : ''}" src="${urls.frame(frameIndex)}" height="${height}" title="${webmailTexts(language)('mailbox.textOfMessage')}" sandbox="allow-same-origin allow-popups allow-popups-to-escape-sandbox"></iframe>`;
    }
    if (part.kind !== 'picture') return trustedPartHtml(part, language);
    const source = urls.picture(part.entity);
    return source === null
      ? html``
      : html`<p><img class="shown" src="${source}" alt="${getFileName(part.entity)}" loading="lazy"></p>`;
  });
}

/** MIME parts are placeholders for image URLs in attributes. */
export function renderPartsForPrinting(
  parts: readonly MessagePart[],
  language: Language,
): readonly (string | MimeEntity)[] {
  return parts.flatMap((part): readonly (string | MimeEntity)[] => {
    if (part.kind === 'html') return ['<div>', ...part.sanitised.pieces, '</div>'];
    if (part.kind === 'picture')
      return ['<p><img src="', part.entity, html`" alt="${getFileName(part.entity)}"></p>`.text];
    return [trustedPartHtml(part, language).text];
  });
}

function trustedPartHtml(part: Exclude<MessagePart, { kind: 'html' | 'picture' }>, language: Language): Html {
  if (part.kind === 'text') return textHtml(part.lines);
  if (part.kind === 'invitation') return invitationHtml(part, language);
  return html`<h2 class="forwarded"><span>${PDF_LABELS[language].forwarded}</span> <bdi>${part.subject || webmailTexts(language)('mailbox.noSubject')}</bdi></h2>
${rowsHtml(part.rows)}`;
}

/** The script converts the time to the reader's zone, and shows the event's own time if that differs (assets/mailbox.js). */
function invitationHtml({ rows, time }: Invitation, language: Language): Html {
  if (!time?.instants) return html`<div class="event">${rowsHtml(rows)}</div>`;
  const { range, original, hasOtherOffset, recurrence, instants } = time;
  const hidden = hasOtherOffset ? null : html` hidden`;
  const lines = [
    html`<div data-start="${instants.startMs}" data-end="${instants.endMs}">${range}</div>`,
    original === ''
      ? html``
      : html`<div data-offsets="${instants.originalOffsetsMs.join()}"${hidden}>${original}</div>`,
    html`${recurrence}`,
  ];
  const { when } = PDF_LABELS[language];
  return html`<div class="event">${rowsHtml(rows.map(([label, value]) => [label, label === when ? html`${lines}` : value]))}</div>`;
}

/** Rows with an empty value are omitted. */
export const rowsHtml = (rows: readonly (readonly [string, string | Html])[]): Html =>
  html`<dl class="about">${rows
    .filter(([, value]) => value !== '')
    .map(([label, value]) => html`<dt>${label}</dt><dd class="plain">${value}</dd>`)}</dl>`;
