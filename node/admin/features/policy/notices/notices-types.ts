/** What the management may do about the texts of notices; shapes and errors as in `admin-request.ts`. */

import type { Language } from '#domain/kernel/language.ts';
import type {
  NoticeKind,
  NoticeProblem,
  NoticeTemplate,
  NoticeText,
} from '#domain/partners/notices/notice-template.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface NoticePreviewRequest {
  readonly domain: string;
  readonly template: NoticeTemplate;
  readonly language: Language;
  readonly kind: NoticeKind;
}

export interface NoticesService {
  /** By mail domain, `*` for all others; `words`: what may stand in braces, first what must. */
  templates(): Promise<{
    readonly templates: readonly { readonly domain: string; readonly template: NoticeTemplate }[];
    readonly words: Readonly<Record<NoticeKind, readonly string[]>>;
  }>;
  /** As people would read it, saved or not; `problems`: why it would not be saved. */
  preview(
    request: NoticePreviewRequest,
  ): Promise<NoticeText & { readonly fromName?: string; readonly problems: readonly NoticeProblem[] }>;
  setTemplate(
    request: { readonly domain: string; readonly template: NoticeTemplate },
    by: Actor,
  ): Promise<void>;
  removeTemplate(request: { readonly domain: string }, by: Actor): Promise<void>;
}
