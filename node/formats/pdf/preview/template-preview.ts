/**
 * Previews a template before it is saved: the cover and last page as images, and the accompanying messages as text.
 *
 * It uses only sample data, never a real password, message or partner.
 */

import type { Language } from '#domain/kernel/language.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { formatDateField, formatDay, formatZonedTime } from '#domain/partners/notices/date-format.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { carrierText } from '#domain/partners/pdf/carrier-message.ts';
import { effectiveTemplate } from '#domain/partners/pdf/effective-template.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import { DEFAULT_TEMPLATE, type TemplateRecord } from '#domain/partners/pdf/template-record.ts';
import { buildSenderNotice } from '#domain/partners/webmail/sender-notice.ts';
import type { PdfImage } from '#node/formats/pdf/image/image.ts';
import { createLayoutContext } from '#node/formats/pdf/layout/block.ts';
import { contentHeight, PageFlow, type PageFormat } from '#node/formats/pdf/layout/page-flow.ts';
import { Painter, SLANT } from '#node/formats/pdf/layout/painter.ts';
import { PAGE_FORMATS } from '#node/formats/pdf/page-formats.ts';
import {
  drawCoverPage,
  drawFooters,
  drawLastPage,
  type TemplatePages,
} from '#node/formats/pdf/template-pages.ts';
import type { Colour } from '#node/formats/pdf/text/model.ts';
import { effectiveFontSize, type GlyphRun } from '#node/formats/pdf/text/shape-text.ts';
import { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';
import type { Bookmark } from '#node/formats/pdf/write/outline.ts';
import { StructureNode } from '#node/formats/pdf/write/structure.ts';

/** The SVG painter never requests PDF fonts or images. */
const NO_RESOURCES = {
  getFont: (): never => {
    throw new Error('a picture has no fonts');
  },
  getImage: (): never => {
    throw new Error('a picture has no images');
  },
};

class SvgPainter extends Painter {
  readonly #width: number;
  readonly #height: number;
  readonly #logo: string | null;
  /** Outlines by typeface and glyph; each is written once. */
  readonly #outlines = new Map<string, { readonly id: string; readonly path: string }>();
  readonly #elements: string[] = [];

  /**
   * Draws a page as SVG, with the same layout and glyph outlines as the PDF. Text is drawn as outlines, so it cannot
   * inject markup. `logo` is the `data:` URL of the page's only image.
   */
  constructor(page: number, size: PageFormat, logo: string | null) {
    super(page, size.height, NO_RESOURCES);
    this.#width = size.width;
    this.#height = size.height;
    this.#logo = logo;
  }

  svg(): string {
    const outlines = [...this.#outlines.values()].map(({ id, path }) => `<path id="${id}" d="${path}"/>`);
    return (
      `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${formatNumber(this.#width)} ${formatNumber(this.#height)}">` +
      `<defs>${outlines.join('')}</defs><rect width="100%" height="100%" fill="#fff"/>${this.#elements.join('')}</svg>`
    );
  }

  override tagged(_node: unknown, paint: () => void): void {
    paint();
  }

  override artifact(paint: () => void): void {
    paint();
  }

  override scaled(factor: number, x: number, y: number, paint: () => void): void {
    this.#elements.push(
      `<g transform="translate(${formatNumber(x)} ${formatNumber(y)}) scale(${formatNumber(factor)})">`,
    );
    paint();
    this.#elements.push('</g>');
  }

  override rectangle(x: number, y: number, width: number, height: number, colour: Colour): void {
    this.roundedRectangle(x, y, width, height, 0, colour);
  }

  override roundedRectangle(
    x: number,
    y: number,
    width: number,
    height: number,
    radius: number,
    colour: Colour,
  ): void {
    if (width <= 0 || height <= 0) return;
    const size = `width="${formatNumber(width)}" height="${formatNumber(height)}"`;
    this.#elements.push(
      `<rect x="${formatNumber(x)}" y="${formatNumber(y)}" ${size} rx="${formatNumber(radius)}" fill="${toHexColour(colour)}"/>`,
    );
  }

  override image(_image: PdfImage, x: number, y: number, width: number, height: number): void {
    if (this.#logo === null) return;
    const geometry = `x="${formatNumber(x)}" y="${formatNumber(y)}" width="${formatNumber(width)}" height="${formatNumber(height)}"`;
    this.#elements.push(`<image ${geometry} href="${this.#logo}"/>`);
  }

  override glyphs({ face, style, shaped }: GlyphRun, x: number, y: number): void {
    const size = effectiveFontSize(style);
    const scale = size / face.unitsPerEm;
    const slant = face.isSlanted ? SLANT : 0;
    const baseline = y - style.rise * style.sizePt;
    // In outlines the y axis points up.
    const transform = `matrix(${scale} 0 ${slant * scale} ${-scale} ${formatNumber(x)} ${formatNumber(baseline)})`;
    this.#elements.push(`<g transform="${transform}" fill="${toHexColour(style.colour)}">`);
    let pen = 0;
    for (const { id, advance, dx, dy } of shaped.glyphs) {
      const key = `${face.key} ${id}`;
      const outline = this.#outlines.get(key) ?? { id: `g${this.#outlines.size}`, path: face.outline(id) };
      this.#outlines.set(key, outline);
      const position = `x="${Math.round((pen + dx) * face.unitsPerEm)}" y="${Math.round(dy * face.unitsPerEm)}"`;
      if (outline.path !== '') this.#elements.push(`<use href="#${outline.id}" ${position}/>`);
      pen += advance;
    }
    this.#elements.push('</g>');
  }
}

const formatNumber = (value: number): string => String(Math.round(value * 100) / 100);

const toHexColour = (colour: Colour): string =>
  `#${colour
    .map((part) =>
      Math.round(part * 255)
        .toString(16)
        .padStart(2, '0'),
    )
    .join('')}`;

export const PREVIEW_SHEETS = ['cover', 'last', 'mail', 'notice', 'invitation'] as const;
export type PreviewSheet = (typeof PREVIEW_SHEETS)[number];

export interface PreviewRequest {
  readonly template: TemplateRecord;
  readonly language: Language;
  /** The sender domain that the template is for. */
  readonly domain: string;
  readonly sheet: PreviewSheet;
}

export type TemplatePreview =
  | { readonly kind: 'picture'; readonly svg: string }
  | { readonly kind: 'text'; readonly subject: string; readonly text: string };

const PARTNER = 'partner@example.net';
const SAMPLE_PASSWORD = 'xxxx-xxxx-xxxx-xxxx';
const typefaces = new TypefaceCache();

export function renderTemplatePreview(input: PreviewRequest, nowMs: number): TemplatePreview {
  const request = { ...input, domain: input.domain === DEFAULT_TEMPLATE ? 'example.org' : input.domain };
  const { language, sheet, template } = request;
  const sender = `alice@${request.domain}`;
  switch (sheet) {
    case 'cover':
    case 'last':
      return { kind: 'picture', svg: renderSheetSvg(request, sheet, sender, nowMs) };
    case 'mail': {
      const { mailText } = template.texts[language];
      const text = carrierText({ language, sender, mailText, button: 'answer' });
      return { kind: 'text', subject: noticeTexts(language)('pdfCarrier.subject', { sender }), text };
    }
    case 'notice': {
      const password = { kind: 'disclosed', text: SAMPLE_PASSWORD, isRenewed: false } as const;
      const recipients = [{ address: PARTNER, outcome: { kind: 'pdf', password } as const }];
      const sentAt = formatZonedTime(nowMs, language, 'UTC');
      const subject = PDF_LABELS[language].subject;
      const notice = buildSenderNotice({
        language,
        subject,
        sentAt,
        recipients,
        subjectPasswordProblem: null,
      });
      return { kind: 'text', subject: notice.subject, text: notice.text };
    }
    case 'invitation': {
      const t = noticeTexts(language);
      const until = formatDay(nowMs + 14 * DAY_MS, language);
      const link = `https://portal.${request.domain}/register/…`;
      return {
        kind: 'text',
        subject: t('pdfInvitation.subject', { sender }),
        text: t('pdfInvitation.text', { sender, link, until }),
      };
    }
  }
}

function renderSheetSvg(
  { template: record, language, domain }: PreviewRequest,
  sheet: 'cover' | 'last',
  sender: string,
  nowMs: number,
): string {
  const template = effectiveTemplate(record, language, domain);
  const format = PAGE_FORMATS[template.page];
  const labels = PDF_LABELS[language];
  const date = new Date(nowMs).toUTCString();
  const logo = record.logo === null ? null : `data:${record.logo.type};base64,${record.logo.base64}`;
  const flow = new PageFlow(format, (page) => new SvgPainter(page, format, logo));
  const pages: TemplatePages = {
    document: { flow, structure: new StructureNode('Document'), bookmarks: [] as Bookmark[] },
    context: createLayoutContext(typefaces, contentHeight(format)),
    format,
    template,
    labels,
    values: {
      company: template.company,
      sender,
      recipient: PARTNER,
      subject: labels.subject,
      date: formatDateField(date, language),
      until: formatDay(nowMs + 180 * DAY_MS, language),
    },
  };
  if (sheet === 'cover')
    drawCoverPage(pages, { from: sender, to: PARTNER, cc: '', subject: labels.subject, date });
  else drawLastPage(pages, { url: 'https://portal.invalid/', untilMs: nowMs });
  drawFooters(pages);
  return (flow.painters[0] as SvgPainter).svg();
}
