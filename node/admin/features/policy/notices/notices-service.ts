/** Reads notice templates from the read models, changes them through their decider, and sends tests. */

import { canonicalDomain } from '#domain/formats/address/address.ts';
import {
  ALL_DOMAINS,
  findNoticeProblems,
  NOTICE_PLACEHOLDERS,
  type NoticeKind,
  type NoticeProblem,
  type NoticeTemplate,
  noticeTemplateDecider,
  noticeTemplateStream,
} from '#domain/partners/notices/notice-template.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { getDomainTemplate } from '#node/partners/page-kit/branding.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import type { NoticePreview, NoticePreviewRequest } from './notice-preview.ts';
import { buildTestMessage, queueTestMessage } from './test-notice.ts';

/** The samples need the code and texts of every kind of email, so `web` starts without them. */
const loadPreviews = () => import('./notice-preview.ts');

function requireValid(template: NoticeTemplate): void {
  const [first] = findNoticeProblems(template);
  if (!first) return;
  const { language, kind, field, word: placeholder } = first;
  if (first.problem === 'missing')
    throw new AdminRefusal('malformed', 'notices.placeholderMissing', { language, kind, word: placeholder });
  const [required, ...optional] = NOTICE_PLACEHOLDERS[kind].map((name) => `{${name}}`);
  const placeholders = field === 'text' ? [required, ...optional] : optional;
  const allowed = placeholders.join(', ') || refusalText('notices.noPlaceholders');
  throw new AdminRefusal('malformed', 'notices.placeholderUnknown', {
    language,
    kind,
    word: placeholder,
    field,
    allowed,
  });
}

export function noticesService(deps: ServiceDeps) {
  const { models, settings } = deps;
  const { notices, users } = models;
  const defaultUrls = () => ({
    webmailUrl: models.webmail.policy.url,
    portalUrl: models.pdf.policy.portalUrl,
  });
  const withBranding = (request: NoticePreviewRequest): NoticePreviewRequest => ({
    ...request,
    branding: request.branding ?? getDomainTemplate(models, request.domain),
  });

  function parseTemplateDomain(text: string): string {
    const domain = text === ALL_DOMAINS ? text : canonicalDomain(text);
    if (domain === null || (domain !== ALL_DOMAINS && !users.findDomain(`x@${domain}`)))
      throw new AdminRefusal('unknown', 'domains.unknown', { domain: text });
    return domain;
  }

  /** The default templates apply to the first organisation only. */
  function firstDomain(): string {
    const first = [...users.domains()].find(
      ({ domain }) => users.findOrganisation(`@${domain}`) === FIRST_ORGANISATION,
    );
    if (!first) throw new AdminRefusal('unknown', 'notices.needsDomain');
    return first.domain;
  }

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
    ): Promise<NoticePreview & { readonly fromName?: string; readonly problems: readonly NoticeProblem[] }> {
      const { renderNoticePreview } = await loadPreviews();
      return {
        ...renderNoticePreview(withBranding(request), deps.nowMs(), resolveTimeZone(settings), defaultUrls()),
        problems: findNoticeProblems(request.template),
      };
    },
    /** Queues the preview as an email. It comes from postmaster, so that no user seems to have written it. */
    async sendTest(
      { to: recipientInput, ...request }: NoticePreviewRequest & { to: string },
      actor: Actor,
    ): Promise<void> {
      const { kind, language } = request;
      if (kind === 'body') throw new AdminRefusal('malformed', 'notices.bannerIsNoEmail');
      requireValid(request.template);
      const to = parseAddressInput(recipientInput);
      const requestedDomain = parseTemplateDomain(request.domain);
      const domain = requestedDomain === ALL_DOMAINS ? firstDomain() : requestedDomain;
      const { buildSampleNotice } = await loadPreviews();
      const sample = buildSampleNotice(
        { ...withBranding(request), domain },
        deps.nowMs(),
        resolveTimeZone(settings),
        defaultUrls(),
      );
      const mail = buildTestMessage(deps, sample, { kind, language, to, domain });
      await queueTestMessage(deps, mail, to);
      deps.log.info({ by: actor.actor, kind, spoolId: mail.spoolId }, 'test notification queued');
    },
    async setTemplate(
      { domain: text, template }: { domain: string; template: NoticeTemplate },
      actor: Actor,
    ) {
      const domain = parseTemplateDomain(text);
      requireValid(template);
      const command = { type: 'SetNoticeTemplate', domain, template } as const;
      await perform(deps, noticeTemplateDecider, noticeTemplateStream(domain), command, actor);
    },
    async removeTemplate({ domain }: { domain: string }, actor: Actor) {
      const command = { type: 'RemoveNoticeTemplate' } as const;
      await perform(deps, noticeTemplateDecider, noticeTemplateStream(domain), command, actor);
    },
  };
}
