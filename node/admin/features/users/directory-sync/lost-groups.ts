/** Groups with seats that are not found any more. However small: their people have not left, the group has another name or place. Pure. */
import { commonName } from '#domain/users/cell-values.ts';
import type { HaltReason } from '#domain/users/directories.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';

interface Sources {
  /** Groups with seats that nobody is in afterwards. */
  readonly empty: readonly string[];
  readonly found: readonly DirectoryEntry[];
  /** Keys of the people before, and of the groups of each. */
  readonly people: readonly string[];
  readonly before: (key: string) => ReadonlySet<string>;
  /** People who lose their seats by a file of groups: what it had before its last import is not known. */
  readonly unfiled: number;
}

export function lostGroups({ empty, found, people, before, unfiled }: Sources): HaltReason[] {
  return empty.map(entryKey).flatMap((name): HaltReason[] => {
    const named = found.filter(({ dn }) => entryKey(commonName(dn)) === name);
    // Its last member has left. One with strangers in it may be a namesake.
    if (named.length > 0 && named.every(hasNoMember)) return [];
    const had = people.filter((key) => before(key).has(name)).length || unfiled;
    return had === 0 ? [] : [{ what: 'group', name, before: had, after: 0 }];
  });
}

/** A `groupOfNames` must have one: the empty name stands in for it. */
const hasNoMember = ({
  attributes: { member = [], uniquemember = [], memberuid = [] },
}: DirectoryEntry): boolean => [...member, ...uniquemember, ...memberuid].every(({ length }) => length === 0);
