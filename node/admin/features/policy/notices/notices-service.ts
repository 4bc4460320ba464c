/** Texts of notices for the management: from the read models; changes by their decider. */
import { canonicalDomain } from '#domain/formats/address/address.ts';
import {
  ALL_DOMAINS,
  NOTICE_WORDS,
  noticeProblems,
  noticeTemplateDecider,
  noticeTemplateStream,
} from '#domain/partners/notices/notice-template.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { noticePreview } from './notice-preview.ts';
import type { NoticesService } from './notices-types.ts';

export function noticesService(deps: ServiceDeps & { readonly nowMs: () => number }): NoticesService {
  const { notices, people } = deps.models;
  return {
    async templates() {
      const templates = [...notices.templates()].map(([domain, template]) => ({ domain, template }));
      return { templates, words: NOTICE_WORDS };
    },
    async preview(request) {
      return { ...noticePreview(request, deps.nowMs()), problems: noticeProblems(request.template) };
    },
    async setTemplate({ domain: text, template }, by) {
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
    async removeTemplate({ domain }, by) {
      const command = { type: 'RemoveNoticeTemplate', at: by.atMs } as const;
      await perform(deps, noticeTemplateDecider, noticeTemplateStream(domain), command, by);
    },
  };
}
