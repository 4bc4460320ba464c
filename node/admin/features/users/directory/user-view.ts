/** What the rules see of a user: each attribute and group, its source and age, and the rules that use it. */

import type { PersonFacts } from '#domain/policy/facts.ts';
import { type UserCondition, userConditions } from '#domain/policy/user-conditions.ts';
import type { GroupPath } from '#domain/users/nested-groups.ts';
import type { DirectoryFacts } from '#node/mail/protect/directory/directory-cache.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** An imported list, or a directory that was just queried. */
export interface PersonSource {
  readonly kind: 'list' | 'directory';
  readonly name: string;
  /** When the list last changed or the directory responded; null if it has not. */
  readonly atMs: number | null;
  readonly attributes: PersonFacts['attributes'];
  /** For a list, only the user's direct groups. */
  readonly groups: readonly string[];
  /** Why the directory is not responding; empty if it is, and for a list. */
  readonly silence: string;
}

export interface PersonView extends PersonFacts {
  /** How the user belongs to each group. `through` is also null for a membership reported by a directory. */
  readonly ways: readonly GroupPath[];
  readonly sources: readonly PersonSource[];
  /** The published rules' conditions on groups and attributes. */
  readonly rules: readonly UserCondition[];
}

/** `addresses` are all addresses that resolve to the user, and `facts` is what the rules see. */
export function userView(
  { directory, policy }: Pick<ReadModels, 'directory' | 'policy'>,
  addresses: readonly string[],
  facts: PersonFacts,
  lookups: readonly DirectoryFacts[],
): PersonView {
  const groupPaths = new Map(directory.groupPaths(addresses).map((path) => [path.name, path]));
  const sources: PersonSource[] = [
    ...directory.listsWith(addresses).map(({ list, person }) => {
      return { kind: 'list' as const, name: list.name, atMs: list.atMs, ...person, silence: '' };
    }),
    ...lookups.map(({ directory: name, person, atMs, silence }) => {
      const { attributes, groups } = person;
      return { kind: 'directory' as const, name, atMs, attributes, groups, silence };
    }),
  ];
  return {
    ...facts,
    ways: facts.groups.map((name) => groupPaths.get(name) ?? { name, through: null }),
    sources,
    rules: [...policy.allInForce()].flatMap(({ book }) => userConditions(book, facts)),
  };
}
