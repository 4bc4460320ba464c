/** The subject of a notice to a user about one of their messages. Pure. */

import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { Language } from '#domain/kernel/language.ts';
import { layoutTexts } from './layout-texts.ts';

export interface NamedMessage {
  /** Empty if the message has none, or if it is hidden or not known. */
  readonly subject: string;
  readonly recipients: readonly string[];
  /** In the sender's local time. */
  readonly sentAt: string;
}

/** Names the message by its subject, or else by its first recipient and its time. */
export function formatNoticeSubject(
  language: Language,
  title: string,
  { subject, recipients, sentAt: time }: NamedMessage,
): string {
  const t = layoutTexts(language);
  if (subject !== '') return t('subjectLine', { title, subject });
  const [first, ...others] = recipients;
  if (first === undefined) return title;
  const recipient = sanitizeLine(others.length === 0 ? first : `${first} (+${others.length})`);
  return t('subjectLine', { title, subject: t('unnamedMessage', { recipient, time }) });
}
