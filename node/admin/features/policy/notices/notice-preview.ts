/** Renders a notice for a sample message, with the same code as real notices and from templates that need not be saved. */

import type { Language } from '#domain/kernel/language.ts';
import { sampleNotice } from '#domain/mail/notices/notice-samples.ts';
import { renderNotice } from '#domain/partners/notices/notice-body.ts';
import type { Letterhead, Notice } from '#domain/partners/notices/notice-content.ts';
import {
  ALL_DOMAINS,
  type NoticeKind,
  type NoticeTemplate,
} from '#domain/partners/notices/notice-template.ts';
import { buildLetterhead } from '#domain/partners/pdf/template-letterhead.ts';
import { EMPTY_TEMPLATE, type TemplateRecord } from '#domain/partners/pdf/template-record.ts';
import { withScreenLogo } from '#node/partners/page-kit/branding.ts';

export interface NoticePreviewRequest {
  readonly domain: string;
  readonly template: NoticeTemplate;
  /** Defaults to the saved branding of the domain. */
  readonly branding?: TemplateRecord | undefined;
  readonly language: Language;
  readonly kind: NoticeKind;
}

export interface NoticePreview {
  readonly subject: string;
  readonly text: string;
  /** The HTML part, with the logo as a `data:` URL. Null for `body`, which is inserted into another message. */
  readonly html: string | null;
}

/** The URLs in the policies. */
export interface DefaultUrls {
  readonly webmailUrl: string | null;
  readonly portalUrl: string | null;
}

export function buildSampleNotice(
  { domain: name, template, branding = EMPTY_TEMPLATE, language, kind }: NoticePreviewRequest,
  nowMs: number,
  timeZone: string,
  defaultUrls?: DefaultUrls,
): { readonly notice: Notice; readonly letterhead: Letterhead } {
  const domain = name === ALL_DOMAINS ? 'example.org' : name;
  const site = kind.startsWith('pdf') ? 'portalUrl' : 'webmailUrl';
  const url = branding[site] ?? defaultUrls?.[site] ?? `https://secure.${domain}/`;
  return {
    notice: sampleNotice({
      kind,
      language,
      domain,
      url,
      nowMs,
      timeZone,
      customText: template[language][kind],
    }),
    letterhead: buildLetterhead(withScreenLogo(branding), template, domain, language),
  };
}

export function renderNoticePreview(
  request: NoticePreviewRequest,
  nowMs: number,
  timeZone = 'UTC',
  defaultUrls?: DefaultUrls,
): NoticePreview {
  const { notice, letterhead } = buildSampleNotice(request, nowMs, timeZone, defaultUrls);
  if (request.kind === 'body') return { subject: '', text: notice.content.text, html: null };
  return renderNotice(notice, letterhead, 'data');
}
