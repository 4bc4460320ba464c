/** What the management may do about the texts of notices; shapes and errors as in `admin-request.ts`. */

import type { Language } from '#domain/kernel/language.ts';
import type { NoticeKind, NoticeTemplate } from '#domain/partners/notices/notice-template.ts';

export interface NoticePreviewRequest {
  readonly domain: string;
  readonly template: NoticeTemplate;
  readonly language: Language;
  readonly kind: NoticeKind;
}
