/** Resolves nested groups. Pure. */
import { entryKey } from './list-entry.ts';

/** The direct parents of a group, given its `entryKey`. */
export type GroupsOf = (key: string) => readonly string[];

/** These groups and all their ancestors, each once. Cycles are tolerated. */
export function withAncestorGroups(groups: Iterable<string>, groupsOf: GroupsOf): string[] {
  const found = new Map<string, string>();
  const pending = [...groups];
  for (let group = pending.pop(); group !== undefined; group = pending.pop()) {
    const key = entryKey(group);
    if (found.has(key)) continue;
    found.set(key, group);
    pending.push(...groupsOf(key));
  }
  return [...found.values()].sort();
}

export interface GroupPath {
  readonly name: string;
  /** The subgroup through which the membership is inherited, or null for a direct membership. */
  readonly through: string | null;
}

/** Like `withAncestorGroups`, with the shortest path to each group. */
export function groupPaths(groups: Iterable<string>, groupsOf: GroupsOf): GroupPath[] {
  const found = new Map<string, GroupPath>();
  let level: GroupPath[] = [...groups].map((name) => ({ name, through: null }));
  while (level.length > 0) {
    const fresh = level.filter(({ name }) => !found.has(entryKey(name)));
    for (const step of fresh) found.set(entryKey(step.name), step);
    level = fresh.flatMap(({ name: through }) =>
      groupsOf(entryKey(through)).map((name) => ({ name, through })),
    );
  }
  return [...found.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The membership cycles, each once. `['A', 'B']` means that A is in B and B is in A. */
export function groupCycles(groups: Iterable<string>, groupsOf: GroupsOf): string[][] {
  const cycles: string[][] = [];
  const done = new Set<string>();
  for (const start of groups) {
    // An explicit stack instead of recursion, because a file can nest groups to any depth.
    const path: { readonly name: string; readonly key: string; readonly above: string[] }[] = [];
    const enter = (name: string): void => {
      const key = entryKey(name);
      const at = path.findIndex((step) => step.key === key);
      if (at >= 0) cycles.push(path.slice(at).map((step) => step.name));
      else if (!done.has(key)) path.push({ name, key, above: [...groupsOf(key)] });
    };
    enter(start);
    for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
      const next = last.above.pop();
      if (next !== undefined) enter(next);
      else done.add(path.pop()!.key);
    }
  }
  return cycles;
}
