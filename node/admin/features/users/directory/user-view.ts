/** What rules see of a person: every attribute and group, where it is from and how old, and which rules ask for it. */

import type { PersonFacts } from '#domain/policy/facts.ts';
import { type UserCondition, userConditions } from '#domain/policy/user-conditions.ts';
import type { GroupPath } from '#domain/users/nested-groups.ts';
import type { DirectoryFacts } from '#node/mail/protect/directory/directory-cache.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** A list, or a directory that was asked now. */
export interface PersonSource {
  readonly kind: 'list' | 'directory';
  readonly name: string;
  /** Of the last change of the list, or of the answer; null: there was none. */
  readonly atMs: number | null;
  readonly attributes: PersonFacts['attributes'];
  /** Of a list, those that it has the person in itself. */
  readonly groups: readonly string[];
  /** Why the directory says nothing now; empty: it does, or is a list. */
  readonly silence: string;
}

export interface PersonView extends PersonFacts {
  /** `through` is null also where a directory has said that the person is in it. */
  readonly ways: readonly GroupPath[];
  readonly sources: readonly PersonSource[];
  /** Of the rules in force that ask about groups and attributes. */
  readonly rules: readonly UserCondition[];
}

/** `addresses`: all that lead to the person. `facts`: as the rules see them. */
export function userView(
  { directory, policy }: Pick<ReadModels, 'directory' | 'policy'>,
  addresses: readonly string[],
  facts: PersonFacts,
  text: readonly DirectoryFacts[],
): PersonView {
  const ways = new Map(directory.groupPaths(addresses).map((way) => [way.name, way]));
  const sources: PersonSource[] = [
    ...directory.listsWith(addresses).map(({ list, person }) => {
      return { kind: 'list' as const, name: list.name, atMs: list.atMs, ...person, silence: '' };
    }),
    ...text.map(({ directory: name, person, atMs, silence }) => {
      const { attributes, groups } = person;
      return { kind: 'directory' as const, name, atMs, attributes, groups, silence };
    }),
  ];
  return {
    ...facts,
    ways: facts.groups.map((name) => ways.get(name) ?? { name, through: null }),
    sources,
    rules: [...policy.allInForce()].flatMap(({ book }) => userConditions(book, facts)),
  };
}
