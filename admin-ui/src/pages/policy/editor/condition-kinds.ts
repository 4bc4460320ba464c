/**
 * The conditions of the rule language as the gateway describes them: what each asks for, how it begins when it is chosen, and
 * its texts. Groups are the page's own.
 */
import { queryOptions, useQuery } from '@tanstack/react-query';
import i18next, { type TFunction } from 'i18next';
import { api } from '../../../api/client.ts';
import type { Condition } from '../../../api/types.ts';

type RecoverableKeys<T> = T extends unknown ? keyof T : never;
export type ConditionKind = RecoverableKeys<Condition>;
export type Group = 'all' | 'any' | 'not';
export type SingleKind = Exclude<ConditionKind, Group>;
export type ConditionKinds = Awaited<ReturnType<typeof api.policy.conditions.query>>;
export type ConditionField = ConditionKinds[SingleKind]['field'];

const TEXTS = 'conditions';

/** The texts are there before any component sees the answer. */
export const conditionKindsQuery = queryOptions({
  queryKey: ['condition-kinds'],
  queryFn: async () => {
    const kinds = await api.policy.conditions.query();
    for (const [kind, { texts }] of Object.entries(kinds)) {
      for (const [language, own] of Object.entries(texts))
        i18next.addResourceBundle(language, TEXTS, { [kind]: own }, true, true);
    }
    return kinds;
  },
  staleTime: Number.POSITIVE_INFINITY, // They change with the program.
  gcTime: Number.POSITIVE_INFINITY,
});

/** Within the page of the rules, which waits for them. */
export function useConditionKinds(): ConditionKinds {
  const { data } = useQuery(conditionKindsQuery);
  if (!data) throw new Error('the page has not waited for the kinds of conditions');
  return data;
}

/** A text of a kind, such as `priority.name`. */
export const conditionText = (t: TFunction, key: string, places: Record<string, unknown> = {}): string =>
  t(key, { ns: TEXTS, ...places });

export const isGroup = (kind: ConditionKind): kind is Group => ['all', 'any', 'not'].includes(kind);

export function kindOf(condition: Condition): ConditionKind {
  const [kind] = Object.keys(condition);
  return kind as ConditionKind; // A condition has exactly one key.
}

export function conditionValue(condition: Condition): unknown {
  return Object.values(condition)[0];
}

export function conditionOf(kind: ConditionKind, value: unknown): Condition {
  return { [kind]: value } as unknown as Condition; // The server reads it again, strictly.
}
