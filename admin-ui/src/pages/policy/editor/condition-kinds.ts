/**
 * The rule language's conditions as the server describes them: operand type, initial value and texts. Groups are
 * defined by the UI.
 */
import { queryOptions, useQuery } from '@tanstack/react-query';
import i18next, { type TFunction } from 'i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { Condition } from '#ui/api/types.ts';

type KeysOfUnion<T> = T extends unknown ? keyof T : never;
export type ConditionKind = KeysOfUnion<Condition>;
export type ConditionGroup = 'all' | 'any' | 'not';
export type SingleKind = Exclude<ConditionKind, ConditionGroup>;
export type ConditionKinds = Awaited<ReturnType<typeof api.policy.conditions.query>>;
export type ConditionField = ConditionKinds[SingleKind]['field'];

const NAMESPACE = 'conditions';

/** Registers the texts before any component sees the response. */
export const conditionKindsQuery = queryOptions({
  queryKey: trpc.policy.conditions.queryKey(),
  queryFn: async () => {
    const kinds = await api.policy.conditions.query();
    for (const [kind, { texts }] of Object.entries(kinds)) {
      for (const [language, bundle] of Object.entries(texts))
        i18next.addResourceBundle(
          language,
          NAMESPACE,
          { [kind]: bundle },
          /* deep */ true,
          /* overwrite */ true,
        );
    }
    return kinds;
  },
  staleTime: Number.POSITIVE_INFINITY, // They change only with an upgrade.
  gcTime: Number.POSITIVE_INFINITY,
});

/** For use inside the policy page, which waits for the query. */
export function useConditionKinds(): ConditionKinds {
  const { data } = useQuery(conditionKindsQuery);
  if (!data) throw new Error('the condition kinds have not been loaded');
  return data;
}

/** Translates a condition's text, such as `priority.name`. */
export const conditionText = (t: TFunction, key: string, params: Record<string, unknown> = {}): string =>
  t(key, { ns: NAMESPACE, ...params });

export const isGroup = (kind: ConditionKind): kind is ConditionGroup => ['all', 'any', 'not'].includes(kind);

export function getConditionKind(condition: Condition): ConditionKind {
  const [kind] = Object.keys(condition);
  return kind as ConditionKind; // A condition has exactly one key.
}

/** The conditions that must all hold. */
export const flattenConjuncts = (condition: Condition): Condition[] =>
  'all' in condition ? condition.all.flatMap(flattenConjuncts) : [condition];

export function conditionValue(condition: Condition): unknown {
  return Object.values(condition)[0];
}

export function createCondition(kind: ConditionKind, value: unknown): Condition {
  return { [kind]: value } as unknown as Condition; // The server validates it.
}
