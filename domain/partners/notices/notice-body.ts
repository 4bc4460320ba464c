/** Renders an email that the gateway writes as text and HTML, and encodes both with the logo as one MIME entity. */
import { Buffer } from 'node:buffer';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import type { Language } from '#domain/kernel/language.ts';
import { layoutTexts } from './layout-texts.ts';
import {
  arrangeNotice,
  type Letterhead,
  type Notice,
  type NoticeBlock,
  type NoticeButton,
} from './notice-content.ts';
import { footerLines, renderNoticeHtml } from './notice-html.ts';

const NO_FIELDS = new Uint8Array(0);

export const NOTICE_BODY_BOUNDARY = '=_alternative';

export interface RenderedNotice {
  readonly subject: string;
  readonly text: string;
  readonly html: string;
}

/** `data` embeds the logo in the HTML, for a preview. */
export function renderNotice(
  notice: Notice,
  letterhead: Letterhead,
  logoMode: 'cid' | 'data',
): RenderedNotice {
  const { language } = notice;
  const { subject, blocks } = arrangeNotice(notice, letterhead);
  const { logo, links } = letterhead;
  const logoUrl =
    logo && (logoMode === 'cid' ? `cid:${logoContentId(logo)}` : `data:${logo.type};base64,${logo.base64}`);
  const footer = [
    ...footerLines(letterhead).map((line) => line.text),
    ...links.map((link) => linkText(link, language, ' ')),
  ];
  const text = [
    ...blocks.map((block) => blockText(block, language)),
    ...(footer.length > 0 ? [['-- ', ...footer].join('\n')] : []), // The signature separator (RFC 3676 §4.3).
  ].join('\n\n');
  return { subject, text, html: renderNoticeHtml({ language, subject, blocks, letterhead, logoUrl }) };
}

const linkText = ({ label, url }: NoticeButton, language: Language, separator: string): string =>
  `${label.endsWith('?') ? label : layoutTexts(language)('linkLabel', { label })}${separator}${url}`;

function blockText(block: NoticeBlock, language: Language): string {
  if (block.type === 'buttons')
    return block.buttons.map((button) => linkText(button, language, '\n')).join('\n\n');
  if (block.type === 'list') return block.items.map((item) => `- ${item}`).join('\n');
  return block.type === 'code' ? `    ${block.text}` : block.text;
}

/**
 * The subject, and a function that yields the 7-bit body as a multipart/alternative with the given header fields. The
 * boundaries can be constant, because `=_` occurs in neither quoted-printable nor base64.
 */
export function buildNoticeBody(
  notice: Notice,
  letterhead: Letterhead,
): { readonly subject: string; toEntity(fields?: Uint8Array): Iterable<Uint8Array> } {
  const { subject, text, html } = renderNotice(notice, letterhead, 'cid');
  const { logo } = letterhead;
  const htmlPart = (): Iterable<Uint8Array> =>
    logo === null
      ? textPart('html', html)
      : multipart(NO_FIELDS, 'multipart/related; type="text/html"', '=_related', [
          textPart('html', html),
          logoPart(logo),
        ]);
  return {
    subject,
    toEntity: (fields = NO_FIELDS) =>
      multipart(
        Buffer.concat([fields, structuredField('Content-Language', notice.language)]),
        'multipart/alternative',
        NOTICE_BODY_BOUNDARY,
        [textPart('plain', text), htmlPart()],
      ),
  };
}

function textPart(subtype: 'plain' | 'html', text: string): Iterable<Uint8Array> {
  const fields = Buffer.concat([
    structuredField('Content-Type', `text/${subtype}; charset=utf-8`),
    structuredField('Content-Transfer-Encoding', 'quoted-printable'),
  ]);
  const bytes = utf8Bytes(`${text.replace(/\r?\n|\r/g, '\r\n').trimEnd()}\r\n`);
  return entityChunks(fields, encodeQuotedPrintable([bytes]));
}

type Logo = NonNullable<Letterhead['logo']>;

/** Differs between logos (RFC 2045 §7), because mail clients cache images by it. */
function logoContentId({ base64 }: Logo): string {
  let sum = 0;
  for (let i = 0; i < base64.length; i += 1) sum = (Math.imul(sum, 31) + base64.charCodeAt(i)) >>> 0;
  return `logo.${sum}@notice.invalid`;
}

function logoPart(logo: Logo): Iterable<Uint8Array> {
  const { type, base64 } = logo;
  const fields = Buffer.concat([
    structuredField('Content-Type', type),
    structuredField('Content-ID', `<${logoContentId(logo)}>`),
    structuredField('Content-Disposition', `inline; filename=logo.${type === 'image/png' ? 'png' : 'jpg'}`),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return entityChunks(fields, encodeBase64([Buffer.from(base64, 'base64')]));
}
