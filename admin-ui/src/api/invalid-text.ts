/** Translates the API's validation errors. */
import type { TFunction } from 'i18next';
import type { ApiError } from './client.ts';

type ValidationIssue = NonNullable<NonNullable<ApiError['data']>['invalid']>[number];

/** Why the gateway rejected a field's value. */
export function invalidText(
  { message, messageCode, limit, constraint }: ValidationIssue,
  t: TFunction,
): string {
  if (messageCode) {
    // The most common messages have a full sentence under `error.value`.
    const keys = [`error.value.${messageCode}`, `invalid.${messageCode}`, `invalidLimit.${messageCode}`];
    return t(keys, { limit, defaultValue: message });
  }
  switch (constraint?.kind) {
    case 'name':
      return t(`error.name.${constraint.allows}`);
    case 'min':
    case 'max': {
      const { kind, limit: count, inclusive, of } = constraint;
      if (of === 'string') return t(`error.characters.${kind}`, { count });
      if (of === 'array') return t(`error.entries.${kind}`, { count });
      return t(`error.number.${inclusive ? kind : `${kind}Exclusive`}`, { limit: count });
    }
    case 'type':
      return t(
        `error.value.${['int', 'number'].includes(constraint.expected) ? constraint.expected : 'other'}`,
      );
    case 'choice':
      return t('error.value.choice', { values: constraint.values.join(', ') });
    default:
      return message;
  }
}
