/** The email with a one-time code. The code is not in the subject, which a locked phone would show. */
import type { Language } from '#domain/kernel/language.ts';
import type { NoticeContent } from './notice-content.ts';
import { noticeTexts } from './notice-texts.ts';

export function codeNotice(
  language: Language,
  {
    site,
    code,
    minutes,
  }: {
    readonly site: 'portal' | 'message' | 'reply' | 'webmail' | 'addIn';
    readonly code: string;
    readonly minutes: number;
  },
): NoticeContent {
  const t = noticeTexts(language);
  return {
    subject: t(`code.${site}.subject`),
    text: t(`code.${site}.text`),
    code: `${code.slice(0, 4)} ${code.slice(4)}`,
    details: t(`code.${site}.details`, { minutes }),
  };
}
