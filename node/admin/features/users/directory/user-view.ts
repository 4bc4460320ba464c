/** What the rules see of a user: each attribute and group, its source and age, and the rules that use it. */

import { evaluateUserConditions, type UserCondition } from '#domain/policy/analysis/user-conditions.ts';
import type { UserFacts } from '#domain/policy/facts.ts';
import type { GroupPath } from '#domain/users/nested-groups.ts';
import type { DirectoryFacts } from '#node/mail/directory/directory-cache.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** An imported list, or a directory that was just queried. */
export interface UserFactSource {
  readonly kind: 'list' | 'directory';
  readonly name: string;
  /** When the list last changed or the directory responded; null if it has not. */
  readonly atMs: number | null;
  readonly attributes: UserFacts['attributes'];
  /** For a list, only the user's direct groups. */
  readonly groups: readonly string[];
  /** Why the directory is not responding; empty if it is, and for a list. */
  readonly silence: string;
}

export interface UserView extends UserFacts {
  /** How the user belongs to each group. `through` is also null for a membership reported by a directory. */
  readonly ways: readonly GroupPath[];
  readonly sources: readonly UserFactSource[];
  /** The published rules' conditions on groups and attributes. */
  readonly rules: readonly UserCondition[];
}

/** `addresses` are all addresses that resolve to the user. */
export function buildUserView(
  { directory, policy }: Pick<ReadModels, 'directory' | 'policy'>,
  addresses: readonly string[],
  facts: UserFacts,
  lookups: readonly DirectoryFacts[],
): UserView {
  const groupPaths = new Map(directory.groupPaths(addresses).map((path) => [path.name, path]));
  const sources: UserFactSource[] = [
    ...directory.findListsContaining(addresses).map(({ list, userFacts }) => {
      return { kind: 'list' as const, name: list.name, atMs: list.atMs, ...userFacts, silence: '' };
    }),
    ...lookups.map(({ directory: name, facts, atMs, outage }) => {
      const { attributes, groups } = facts;
      return { kind: 'directory' as const, name, atMs, attributes, groups, silence: outage };
    }),
  ];
  return {
    ...facts,
    ways: facts.groups.map((name) => groupPaths.get(name) ?? { name, through: null }),
    sources,
    rules: [...policy.allPublished()].flatMap(({ book }) => evaluateUserConditions(book, facts)),
  };
}
