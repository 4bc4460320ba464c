/** Reads notice templates from the read models and changes them through their decider. */

import { canonicalDomain } from '#domain/formats/address/address.ts';
import { parseHeader } from '#domain/formats/mime/header.ts';
import type { Language } from '#domain/kernel/language.ts';
import { bodyNotice } from '#domain/mail/body-notice.ts';
import { reportText } from '#domain/mail/dsn.ts';
import { translations } from '#domain/mail/report-texts.ts';
import { statusReport } from '#domain/mail/status.ts';
import { NO_PROTECTION, type Verdict } from '#domain/mail/verdict.ts';
import { alertText } from '#domain/partners/notices/alert.ts';
import { formatZonedTime } from '#domain/partners/notices/date-format.ts';
import {
  ALL_DOMAINS,
  NOTICE_PLACEHOLDERS,
  type NoticeKind,
  type NoticeProblem,
  type NoticeTemplate,
  type NoticeText,
  noticeProblems,
  noticeTemplateDecider,
  noticeTemplateStream,
} from '#domain/partners/notices/notice-template.ts';
import { senderNotice } from '#domain/partners/pdf/sender-notice.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { timeZoneOf } from '#node/platform/config/time-zone.ts';

export interface NoticePreviewRequest {
  readonly domain: string;
  readonly template: NoticeTemplate;
  readonly language: Language;
  readonly kind: NoticeKind;
}

const SAMPLE_RECIPIENT = 'bob@partner.example';
const SAMPLE_VERDICT: Verdict = {
  ...NO_PROTECTION,
  encryption: 'opened',
  signature: 'valid',
  signer: { name: 'Bob', addresses: [SAMPLE_RECIPIENT], fingerprint: '', issuer: null, claimedAtMs: null },
};
const NO_HEADER = parseHeader(new Uint8Array(0), 0);

/** Renders a notice for a sample message, with the same code as real notices. Pure. */
export function noticePreview(
  { domain, template, language, kind }: NoticePreviewRequest,
  nowMs: number,
  timeZone = 'UTC',
): NoticeText {
  const own = template[language][kind];
  const internalDomain = domain === ALL_DOMAINS ? 'example.org' : domain;
  const sender = `alice@${internalDomain}`;
  const about = PDF_LABELS[language].subject;
  switch (kind) {
    case 'acknowledge': {
      const recipients = [
        { address: SAMPLE_RECIPIENT, outcome: { kind: 'smime', isSigned: true } as const },
        { address: `carol@${internalDomain}`, outcome: { kind: 'inside' } as const },
      ];
      const writtenAt = formatZonedTime(nowMs, language, timeZone);
      return senderNotice({ language, subject: about, writtenAt, recipients, stated: null, own });
    }
    case 'alert': {
      const recipients = [{ address: SAMPLE_RECIPIENT, rule: '…' }];
      const traceId = 'gateway-1.1.01J…';
      return alertText({ language, sender, recipients, receivedAtMs: nowMs, timeZone, traceId, own });
    }
    case 'returned':
    case 'failed':
    case 'delayed':
    case 'relayed': {
      const text = kind === 'returned' ? translations('failures.recipient-key-missing') : '…';
      const status = { returned: '5.7.3', failed: '5.1.1', delayed: '4.4.1', relayed: '2.0.0' }[kind];
      const recipients = [{ address: SAMPLE_RECIPIENT, text, status }];
      return reportText({ kind: kind === 'returned' ? 'failed' : kind, language, about, recipients, own });
    }
    case 'body': {
      const status = NO_HEADER ? statusReport(SAMPLE_VERDICT, NO_HEADER, [], language) : '';
      return { subject: '', text: bodyNotice(status, language, own) };
    }
  }
}

export type NoticesService = ReturnType<typeof noticesService>;

export function noticesService(deps: ServiceDeps) {
  const { notices, people } = deps.models;
  return {
    /** Templates by mail domain; `*` is the default. `words` lists the placeholders, required ones first. */
    async templates(): Promise<{
      readonly templates: readonly { readonly domain: string; readonly template: NoticeTemplate }[];
      readonly words: Readonly<Record<NoticeKind, readonly string[]>>;
    }> {
      const templates = [...notices.templates()].map(([domain, template]) => ({ domain, template }));
      return { templates, words: NOTICE_PLACEHOLDERS };
    },
    /** Renders a template, which need not be saved. `problems` says why saving it would fail. */
    async preview(
      request: NoticePreviewRequest,
    ): Promise<NoticeText & { readonly fromName?: string; readonly problems: readonly NoticeProblem[] }> {
      return {
        ...noticePreview(request, deps.nowMs(), timeZoneOf(deps.settings)),
        problems: noticeProblems(request.template),
      };
    },
    async setTemplate({ domain: text, template }: { domain: string; template: NoticeTemplate }, by: Actor) {
      const domain = text === ALL_DOMAINS ? text : canonicalDomain(text);
      if (domain === null || (domain !== ALL_DOMAINS && !people.domainOf(`x@${domain}`)))
        throw new AdminRefusal('unknown', `${text} is not one of your mail domains.`);
      const [first] = noticeProblems(template);
      if (first) {
        const why = first.problem === 'missing' ? 'is missing' : 'is not known there';
        throw new AdminRefusal('malformed', `${first.language}, ${first.kind}: {${first.word}} ${why}.`);
      }
      const command = { type: 'SetNoticeTemplate', domain, template } as const;
      await perform(deps, noticeTemplateDecider, noticeTemplateStream(domain), command, by);
    },
    async removeTemplate({ domain }: { domain: string }, by: Actor) {
      const command = { type: 'RemoveNoticeTemplate' } as const;
      await perform(deps, noticeTemplateDecider, noticeTemplateStream(domain), command, by);
    },
  };
}
