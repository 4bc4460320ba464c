/** Texts of notices for the management: from the read models; changes by their decider. */
import { ALL_DOMAINS, NOTICE_PLACEHOLDERS, noticeProblems, noticeTemplateDecider, noticeTemplateStream, type NoticeKind, type NoticeProblem, type NoticeTemplate, type NoticeText } from '#domain/partners/notices/notice-template.ts';
import { AdminRefusal, type Actor } from '#node/admin/server/api/admin-request.ts';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { noticePreview } from './notice-preview.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { type NoticePreviewRequest } from './notices-types.ts';

export type NoticesService = ReturnType<typeof noticesService>;

export function noticesService(deps: ServiceDeps & { readonly nowMs: () => number }) {
  const { notices, people } = deps.models;
  return {
    /** By mail domain, `*` for all others; `words`: what may stand in braces, first what must. */
    async templates(): Promise<{
      readonly templates: readonly { readonly domain: string; readonly template: NoticeTemplate }[];
      readonly words: Readonly<Record<NoticeKind, readonly string[]>>;
    }> {
      const templates = [...notices.templates()].map(([domain, template]) => ({ domain, template }));
      return { templates, words: NOTICE_PLACEHOLDERS };
    },
    /** As people would read it, saved or not; `problems`: why it would not be saved. */
    async preview(
      request: NoticePreviewRequest,
    ): Promise<NoticeText & { readonly fromName?: string; readonly problems: readonly NoticeProblem[] }> {
      return { ...noticePreview(request, deps.nowMs()), problems: noticeProblems(request.template) };
    },
    async setTemplate({ domain: text, template }: { domain: string; template: NoticeTemplate }, by: Actor) {
      const domain = text === ALL_DOMAINS ? text : canonicalDomain(text);
      if (domain === null || (domain !== ALL_DOMAINS && !people.domainOf(`x@${domain}`)))
        throw new AdminRefusal('unknown', `${text} is not one of our mail domains.`);
      const [first] = noticeProblems(template);
      if (first) {
        const why = first.problem === 'missing' ? 'is missing' : 'is not known there';
        throw new AdminRefusal('malformed', `${first.language}, ${first.kind}: {${first.word}} ${why}.`);
      }
      const command = { type: 'SetNoticeTemplate', domain, template, at: by.atMs } as const;
      await perform(deps, noticeTemplateDecider, noticeTemplateStream(domain), command, by);
    },
    async removeTemplate({ domain }: { domain: string }, by: Actor) {
      const command = { type: 'RemoveNoticeTemplate', at: by.atMs } as const;
      await perform(deps, noticeTemplateDecider, noticeTemplateStream(domain), command, by);
    },
  };
}
