/** What the admin UI needs to show and edit conditions. */

import { CONDITION_KINDS } from '#domain/policy/conditions/condition.ts';
import type { ConditionDefinition } from '#domain/policy/conditions/condition-kind.ts';
import de from '#locales/de/conditions.json' with { type: 'json' };
import en from '#locales/en/conditions.json' with { type: 'json' };
import nl from '#locales/nl/conditions.json' with { type: 'json' };

type ConditionKind = keyof typeof CONDITION_KINDS;

interface UiConditionKind extends Pick<ConditionDefinition<unknown>, 'field' | 'begin'> {
  readonly texts: Readonly<
    Record<'en' | 'de' | 'nl', { readonly name: string; readonly [other: string]: unknown }>
  >;
}

export const UI_CONDITION_KINDS = Object.fromEntries(
  (Object.keys(CONDITION_KINDS) as ConditionKind[]).map((kind): [ConditionKind, UiConditionKind] => {
    const { field, begin } = CONDITION_KINDS[kind];
    return [kind, { field, begin, texts: { en: en[kind], de: de[kind], nl: nl[kind] } }];
  }),
) as Readonly<Record<ConditionKind, UiConditionKind>>;
