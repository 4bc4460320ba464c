/** What rules of one organisation can ask about its people: groups and attributes that these have. */
import type { DirectoryNames } from '#domain/policy/directory-names.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { Scope } from './scope.ts';

export function scopedDirectoryNames(
  { directory }: Pick<ReadModels, 'directory'>,
  scope: Scope,
): DirectoryNames {
  const groups = new Set<string>();
  const attributes = new Map<string, Set<string>>();
  for (const { entries } of directory.lists()) {
    for (const { name, also } of entries.values()) {
      if (![name, ...also].some(scope.has)) continue;
      const about = directory.about([name]);
      for (const group of about.groups) groups.add(group);
      for (const [attribute, values] of Object.entries(about.attributes)) {
        const known = attributes.get(attribute) ?? new Set();
        for (const value of values) known.add(value);
        attributes.set(attribute, known);
      }
    }
  }
  return {
    groups: [...groups],
    attributes: Object.fromEntries([...attributes].map(([name, values]) => [name, [...values]])),
  };
}
