/** The heading of a mail that another one forwards. */
import { formatDateField } from '#domain/partners/pdf/date-format.ts';
import type { MailContent } from '#domain/partners/pdf/mail-content.ts';
import type { PdfLabels } from '#domain/partners/pdf/standard-texts.ts';
import type { PdfLanguage } from '#domain/partners/pdf/template.ts';

/** Its attachments are named in the heading of the whole. */
export function forwardedRows(
  { heading }: MailContent,
  language: PdfLanguage,
  labels: PdfLabels,
): [string, string][] {
  return [
    [labels.from, heading.from],
    [labels.to, heading.to],
    [labels.cc, heading.cc],
    [labels.date, heading.date === '' ? '' : formatDateField(heading.date, language)],
  ];
}
