/** The heading of a forwarded message. */

import type { Language } from '#domain/kernel/language.ts';
import { formatDateField } from '#domain/partners/notices/date-format.ts';
import type { MessageContent } from '#domain/partners/pdf/message-content.ts';
import type { PdfLabels } from '#domain/partners/pdf/standard-texts.ts';

/** Its attachments are listed in the outer message's heading. */
export function buildForwardedRows(
  { heading }: MessageContent,
  language: Language,
  labels: PdfLabels,
): [string, string][] {
  return [
    [labels.from, heading.from],
    [labels.to, heading.to],
    [labels.cc, heading.cc],
    [labels.date, heading.date === '' ? '' : formatDateField(heading.date, language)],
  ];
}
