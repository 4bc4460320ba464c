/**
 * How a template looks before it is saved: cover and last page as pictures, the mails around the PDF as text.
 *
 * Made of samples; no password, no mail and no partner of this gateway is in it.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { carrierText } from '#domain/partners/pdf/carrier-mail.ts';
import { dateInWords, dayInWords, inWords } from '#domain/partners/pdf/date-words.ts';
import { senderNotice } from '#domain/partners/pdf/sender-notice.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import type { PdfLanguage } from '#domain/partners/pdf/template.ts';
import { templateInUse } from '#domain/partners/pdf/template-in-use.ts';
import { DEFAULT_TEMPLATE, type TemplateRecord } from '#domain/partners/pdf/template-record.ts';
import { layoutContext } from '#node/formats/pdf/layout/block.ts';
import { PageFlow, roomHeight } from '#node/formats/pdf/layout/page-flow.ts';
import { coverPage, footPages, lastPage, type OwnPages } from '#node/formats/pdf/own-pages.ts';
import { PAGE_FORMATS } from '#node/formats/pdf/page-formats.ts';
import { TypefaceShelf } from '#node/formats/pdf/text/typeface.ts';
import type { Bookmark } from '#node/formats/pdf/write/outline.ts';
import { StructureNode } from '#node/formats/pdf/write/structure.ts';
import { SvgPainter } from './svg-painter.ts';

export const PREVIEW_SHEETS = ['cover', 'last', 'mail', 'notice', 'invitation'] as const;
export type PreviewSheet = (typeof PREVIEW_SHEETS)[number];

export interface PreviewRequest {
  readonly template: TemplateRecord;
  readonly language: PdfLanguage;
  /** Of the senders that the template is for. */
  readonly domain: string;
  readonly sheet: PreviewSheet;
}

export type TemplatePreview =
  | { readonly kind: 'picture'; readonly svg: string }
  | { readonly kind: 'text'; readonly subject: string; readonly text: string };

const PARTNER = 'partner@example.net';
/** In the form of the real ones. */
const SAMPLE_PASSWORD = 'xxxx-xxxx-xxxx-xxxx';
const shelf = new TypefaceShelf();

export function templatePreview(given: PreviewRequest, nowMs: number): TemplatePreview {
  const request = { ...given, domain: given.domain === DEFAULT_TEMPLATE ? 'example.org' : given.domain };
  const { language, sheet, template } = request;
  const sender = `alice@${request.domain}`;
  switch (sheet) {
    case 'cover':
    case 'last':
      return { kind: 'picture', svg: pictureOf(request, sheet, sender, nowMs) };
    case 'mail': {
      const { mailText } = template.texts[language];
      const text = carrierText({ language, sender, mailText, button: 'answer' });
      return { kind: 'text', subject: noticeTexts(language)('pdfCarrier.subject', { sender }), text };
    }
    case 'notice': {
      const password = { kind: 'told', text: SAMPLE_PASSWORD, isRenewed: false } as const;
      const recipients = [{ address: PARTNER, outcome: { kind: 'pdf', password } as const }];
      const writtenAt = inWords(nowMs, language);
      const subject = PDF_LABELS[language].subject;
      const notice = senderNotice({ language, subject, writtenAt, recipients, stated: null });
      return { kind: 'text', subject: notice.subject, text: notice.text };
    }
    case 'invitation': {
      const t = noticeTexts(language);
      const until = dayInWords(nowMs + 14 * DAY_MS, language);
      const link = `https://portal.${request.domain}/register/…`;
      return {
        kind: 'text',
        subject: t('pdfInvitation.subject', { sender }),
        text: t('pdfInvitation.text', { sender, link, until }),
      };
    }
  }
}

function pictureOf(
  { template: record, language, domain }: PreviewRequest,
  sheet: 'cover' | 'last',
  sender: string,
  nowMs: number,
): string {
  const template = templateInUse(record, language, domain);
  const format = PAGE_FORMATS[template.page];
  const labels = PDF_LABELS[language];
  const date = new Date(nowMs).toUTCString();
  const logo = record.logo === null ? null : `data:${record.logo.type};base64,${record.logo.base64}`;
  const painters: SvgPainter[] = [];
  const flow = new PageFlow(format, (page) => {
    const painter = new SvgPainter(page, format, () => logo);
    painters.push(painter);
    return painter;
  });
  const pages: OwnPages = {
    document: { flow, structure: new StructureNode('Document'), bookmarks: [] as Bookmark[], link: () => {} },
    context: layoutContext(shelf, roomHeight(format)),
    format,
    template,
    labels,
    values: {
      company: template.company,
      sender,
      recipient: PARTNER,
      subject: labels.subject,
      date: dateInWords(date, language),
      until: dayInWords(nowMs + 180 * DAY_MS, language),
    },
  };
  if (sheet === 'cover')
    coverPage(pages, { from: sender, to: PARTNER, cc: '', subject: labels.subject, date });
  else lastPage(pages, { address: 'https://portal.invalid/', untilMs: nowMs });
  footPages(pages);
  return painters[0]!.svg();
}
