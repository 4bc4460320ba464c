/** Turns an error into a translated message. */
import type { TFunction } from 'i18next';
import { isApiError } from './client.ts';
import { invalidText } from './invalid-text.ts';
import { reasonText } from './reasons.ts';

/** An error raised by the UI itself. Its message is a translation key, and its cause fills the text's `detail`. */
export class TextError extends Error {}

export function errorText(error: unknown, t: TFunction): string {
  if (error instanceof TextError) return t(error.message, { detail: error.cause ?? '' });
  if (!isApiError(error)) return t('error.unknown');
  const { data } = error;
  if (!data) return t('error.network');
  if (data.refusal)
    return t(`refusal.${data.refusal}`, { detail: reasonText(data.messageCode, error.message, t) });
  if (data.invalid) {
    const [limit] = data.invalid.flatMap(
      ({ message }) => /^the file is larger than (.+)$/.exec(message)?.[1] ?? [],
    );
    if (limit) return t('error.fileTooLarge', { detail: limit });
    const fields = data.invalid.map(
      (issue) => `${t(`field.${issue.field}`, issue.field)}: ${invalidText(issue, t)}`,
    );
    return t('error.invalid', { fields: fields.join('; ') });
  }
  switch (data.code) {
    case 'FORBIDDEN':
      return t('error.forbidden');
    case 'UNAUTHORIZED':
      return t('error.signedOut');
    case 'INTERNAL_SERVER_ERROR':
      return t('error.internal');
    default:
      return error.message;
  }
}
