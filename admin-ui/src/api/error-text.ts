/** Turns an error into a translated message. */
import type { TFunction } from 'i18next';
import { isApiError } from './client.ts';
import { invalidText } from './invalid-text.ts';
import { reasonText } from './reasons.ts';

/** An error raised by the UI itself. Its message is a translation key, and its cause fills the text's `detail`. */
export class TextError extends Error {}

/** After these errors the change may have been saved, whereas the generic refusal text would suggest that it was not. */
const MAY_BE_SAVED = [
  'refused.general.outcomeUnknown',
  'refused.general.savedNotApplied',
  'refused.cluster.created',
  'refused.cluster.creationUnknown',
];

export function errorText(error: unknown, t: TFunction): string {
  if (error instanceof TextError) return t(error.message, { detail: error.cause ?? '' });
  if (!isApiError(error)) return t('error.unknown');
  const { data } = error;
  if (!data) return t('error.network');
  const detail = reasonText(data.messageCode, error.message, t);
  if (data.messageCode && MAY_BE_SAVED.includes(data.messageCode.code)) return detail;
  // These name the cause and the remedy, which the general text of their refusal would hide.
  if (data.messageCode?.code.startsWith('refused.offline.')) return detail;
  if (data.refusal) return t(`refusal.${data.refusal}`, { detail });
  if (data.invalid) {
    const tooLarge = data.invalid.find(({ messageCode }) => messageCode === 'fileTooLarge');
    if (tooLarge) return t('error.fileTooLarge', { detail: tooLarge.limit });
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
      return detail;
  }
}
