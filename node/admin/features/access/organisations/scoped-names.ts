/** The groups and attributes that an organisation's rules can test. */
import { memoised } from '#domain/kernel/memoised.ts';
import type { DirectoryNames } from '#domain/policy/facts.ts';
import { isAddress } from '#domain/users/aliases.ts';
import { visibleLists } from '#projections/list-visibility.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { Scope } from './scope.ts';

/** The rule editor requests the names after every edit. The key is replaced whenever a list changes. */
const cache = new WeakMap<DirectoryNames, Map<string, DirectoryNames>>();

/** `isStrict`: for the organisation's own operators, who see nothing of the others even if their rules do. */
export function scopedDirectoryNames(
  models: ReadModels,
  scope: Scope,
  { isStrict }: { isStrict: boolean },
): DirectoryNames {
  const { directory, organisations, listOrganisations, users } = models;
  const namesByKey = cache.get(directory.names()) ?? new Map<string, DirectoryNames>();
  cache.set(directory.names(), namesByKey);
  const versions = [organisations.version, listOrganisations.version];
  const key = JSON.stringify([scope.organisation, isStrict, versions, scope.domains(), users.domainOwners()]);
  return memoised(namesByKey, key, () => collectNames(models, scope, { isStrict }));
}

function collectNames(models: ReadModels, scope: Scope, { isStrict }: { isStrict: boolean }): DirectoryNames {
  const { directory, users } = models;
  const groups = new Set<string>();
  const attributes = new Map<string, Set<string>>();
  for (const { entries } of directory.lists()) {
    for (const { name, also: aliases } of entries.values()) {
      const scopedAddress = [name, ...aliases].find(scope.has);
      // A group is listed through its members, since its name does not identify its organisation.
      if (scopedAddress === undefined && (!isAddress(name) || users.findOrganisation(name) !== null))
        continue;
      const facts = directory.getUserFacts(
        [name],
        visibleLists(models, scope.organisation, scopedAddress ?? name, isStrict),
      );
      for (const group of facts.groups) groups.add(group);
      for (const [attribute, values] of Object.entries(facts.attributes))
        for (const value of values) memoised(attributes, attribute, () => new Set<string>()).add(value);
    }
  }
  return {
    groups: [...groups],
    attributes: Object.fromEntries([...attributes].map(([name, values]) => [name, [...values]])),
  };
}
