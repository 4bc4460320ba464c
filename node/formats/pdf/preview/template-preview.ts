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
import { createLayoutContext } from '#node/formats/pdf/layout/block.ts';
import { contentHeight, PageFlow } from '#node/formats/pdf/layout/page-flow.ts';
import { PAGE_FORMATS } from '#node/formats/pdf/page-formats.ts';
import {
  drawCoverPage,
  drawFooters,
  drawLastPage,
  type TemplatePages,
} from '#node/formats/pdf/template-pages.ts';
import { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';
import type { Bookmark } from '#node/formats/pdf/write/outline.ts';
import { StructureNode } from '#node/formats/pdf/write/structure.ts';
import { SvgPainter } from './svg-painter.ts';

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
const SAMPLE_INVITATION_MS = 14 * DAY_MS;
const SAMPLE_REPLY_PERIOD_MS = 180 * DAY_MS;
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
      const until = formatDay(nowMs + SAMPLE_INVITATION_MS, language);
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
      until: formatDay(nowMs + SAMPLE_REPLY_PERIOD_MS, language),
    },
  };
  if (sheet === 'cover')
    drawCoverPage(pages, { from: sender, to: PARTNER, cc: '', subject: labels.subject, date });
  else drawLastPage(pages, { url: 'https://portal.invalid/', untilMs: nowMs });
  drawFooters(pages);
  return (flow.painters[0] as SvgPainter).svg();
}
