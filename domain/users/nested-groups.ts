/** Resolves nested groups. Pure. */
import { entryKey } from './list-entry.ts';

/** The direct parents of a group, given its `entryKey`. */
export type ParentGroupLookup = (key: string) => readonly string[];

/** These groups and all their ancestors, each once. Cycles are tolerated. */
export function withAncestorGroups(groups: Iterable<string>, getParents: ParentGroupLookup): string[] {
  const found = new Map<string, string>();
  const pending = [...groups];
  for (let group = pending.pop(); group !== undefined; group = pending.pop()) {
    const key = entryKey(group);
    if (found.has(key)) continue;
    found.set(key, group);
    pending.push(...getParents(key));
  }
  return [...found.values()].sort();
}

export interface GroupPath {
  readonly name: string;
  /** The subgroup through which the membership is inherited, or null for a direct membership. */
  readonly through: string | null;
}

/** Like `withAncestorGroups`, with the shortest path to each group. */
export function findGroupPaths(groups: Iterable<string>, getParents: ParentGroupLookup): GroupPath[] {
  const found = new Map<string, GroupPath>();
  let level: GroupPath[] = [...groups].map((name) => ({ name, through: null }));
  while (level.length > 0) {
    const unvisited = level.filter(({ name }) => !found.has(entryKey(name)));
    for (const step of unvisited) found.set(entryKey(step.name), step);
    level = unvisited.flatMap(({ name: through }) =>
      getParents(entryKey(through)).map((name) => ({ name, through })),
    );
  }
  return [...found.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The membership cycles, each once. `['A', 'B']` means that A is in B and B is in A. */
export function findGroupCycles(groups: Iterable<string>, getParents: ParentGroupLookup): string[][] {
  const cycles: string[][] = [];
  const done = new Set<string>();
  for (const start of groups) {
    // An explicit stack instead of recursion, because a file can nest groups to any depth.
    const path: { readonly name: string; readonly key: string; readonly parents: string[] }[] = [];
    const enter = (name: string): void => {
      const key = entryKey(name);
      const index = path.findIndex((step) => step.key === key);
      if (index >= 0) cycles.push(path.slice(index).map((step) => step.name));
      else if (!done.has(key)) path.push({ name, key, parents: [...getParents(key)] });
    };
    enter(start);
    for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
      const next = last.parents.pop();
      if (next !== undefined) enter(next);
      else done.add(path.pop()!.key);
    }
  }
  return cycles;
}
