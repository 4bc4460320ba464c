/** Finds the changes of a planned sync that are suspicious enough to need an operator's confirmation. Pure. */

import { memoised } from '#domain/kernel/memoised.ts';
import { referencedGroups } from '#domain/policy/analysis/user-conditions.ts';
import { commonName } from '#domain/users/cell-values.ts';
import type { Directory, DirectorySettings, HaltReason } from '#domain/users/directories.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { withAncestorGroups } from '#domain/users/nested-groups.ts';
import type { PlannedImport } from '#node/admin/features/users/directory/plan-import.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { isNameAttribute } from './name-attributes.ts';
import type { ClientCertificatesPlan } from './plan-client-certificates.ts';
import type { SeatsPlan } from './plan-seats.ts';
import type { DirectoryContents } from './read-entries.ts';

const TOLERATED_LOSS = 2; // Two users may leave a small company or group on the same day.

interface PlannedChanges {
  readonly users: PlannedImport;
  readonly groups: PlannedImport | null;
  readonly seats: SeatsPlan | null;
  readonly certificates: ClientCertificatesPlan;
  /** Seat groups that have no members after the sync. */
  readonly emptyGroups: readonly string[];
  /** All of a user's groups before the sync. */
  readonly groupsBefore: (key: string) => ReadonlySet<string>;
  readonly groupsAfter: (key: string) => ReadonlySet<string>;
  /** Whether these groups entitle a user to a seat. */
  readonly hasSeat: (userGroups: ReadonlySet<string>) => boolean;
}

export function findHalts(
  models: ReadModels,
  { settings, isStarted }: Pick<Directory, 'settings' | 'isStarted'>,
  contents: DirectoryContents,
  changes: PlannedChanges,
): HaltReason[] {
  const { users, groups, seats, certificates } = changes;
  const { duplicateNames } = contents;
  return [
    ...checkLostUsers(settings, users),
    ...checkGroups(models, settings, contents.groups, changes),
    ...(isStarted && groups && duplicateNames
      ? checkAmbiguousGroups(models, settings, groups, duplicateNames)
      : []),
    ...(seats ? checkLostSeats(settings, seats) : []),
    ...checkLostCertificates(settings, certificates),
    ...checkIdleRules(changes),
  ];
}

/** The groups that have shrunk or are lost, each once and under its usual spelling. */
function checkGroups(
  models: ReadModels,
  settings: DirectorySettings,
  groupEntries: readonly DirectoryEntry[],
  changes: PlannedChanges,
): HaltReason[] {
  const shrunk = checkShrunkGroups(models, settings, changes);
  const lost = checkLostGroups(models, groupEntries, changes);
  return [...shrunk, ...lost.filter(({ name }) => !shrunk.some((halt) => halt.name === name))].map((halt) => {
    const knownSpellings = [...models.directory.names().groups, ...(settings.seats?.groups ?? [])];
    return { ...halt, name: knownSpellings.find((group) => entryKey(group) === halt.name) ?? halt.name };
  });
}

/** Halts if a rule would no longer match anybody. */
function checkIdleRules({ users, groups }: PlannedChanges): HaltReason[] {
  const rules = new Set([users, groups].flatMap((planned) => planned?.preview.idleRules ?? []));
  return [...rules].map((name) => ({ what: 'rule', name, before: 1, after: 0 }));
}

/** The number of users who lose their seats through a groups file, whose earlier contents are unknown. */
function countLostViaGroupsFile(
  { directory }: ReadModels,
  { groups, seats, groupsBefore, hasSeat }: PlannedChanges,
): number {
  if (groups !== null || !seats) return 0;
  return seats.changes.filter(
    ({ kind, address }) =>
      kind === 'retire' && !hasSeat(groupsBefore(directory.findPrimaryAddress(address) ?? '')),
  ).length;
}

/**
 * Seat groups that can no longer be found. These halt the sync however small they are, because the group was probably
 * renamed or moved.
 */
function checkLostGroups(
  models: ReadModels,
  groupEntries: readonly DirectoryEntry[],
  changes: PlannedChanges,
): HaltReason[] {
  const { emptyGroups, groupsBefore } = changes;
  const userKeys = [...changes.users.before.keys()];
  const lostViaGroupsFile = countLostViaGroupsFile(models, changes);
  return emptyGroups.map(entryKey).flatMap((name): HaltReason[] => {
    const matchingGroups = groupEntries.filter(({ dn }) => entryKey(commonName(dn)) === name);
    // The group exists and its last member has left. A group with unknown members may merely share the name.
    if (matchingGroups.length > 0 && matchingGroups.every(hasNoMember)) return [];
    const memberCount = userKeys.filter((key) => groupsBefore(key).has(name)).length || lostViaGroupsFile;
    return memberCount === 0 ? [] : [{ what: 'group', name, before: memberCount, after: 0 }];
  });
}

/** A `groupOfNames` must have a member, so the empty DN serves as a placeholder. */
const hasNoMember = ({
  attributes: { member = [], uniquemember = [], memberuid = [] },
}: DirectoryEntry): boolean => [...member, ...uniquemember, ...memberuid].every(({ length }) => length === 0);

const exceedsLossLimit = (lost: number, size: number, { vanishPercentMax }: DirectorySettings): boolean =>
  lost > (vanishPercentMax === 0 ? 0 : Math.max(TOLERATED_LOSS, (size * vanishPercentMax) / 100));

/** Halts if many users disappear or lose an attribute, which suggests that the bind user has lost read access. */
function checkLostUsers(settings: DirectorySettings, { before, after, change }: PlannedImport): HaltReason[] {
  // Names that were read only for an external CA disappear when that CA is disconnected, which is not a loss.
  const isExpected = (attribute: string): boolean =>
    !isNameAttribute(attribute) || settings.columns.some(isNameAttribute);
  const lostAttributes = change.changed.filter(({ name, attributes }) =>
    Object.keys(before.get(entryKey(name))?.attributes ?? {}).some(
      (attribute) => !Object.hasOwn(attributes, attribute) && isExpected(attribute),
    ),
  );
  const lost = change.gone.length + lostAttributes.length;
  if (!exceedsLossLimit(lost, before.size, settings)) return [];
  const remaining = after.size - lostAttributes.length;
  return [{ what: 'people', name: settings.peopleList, before: before.size, after: remaining }];
}

/** Returns a test for whether a rule uses a group, or it grants seats. */
function createGroupUsageCheck(
  { policy }: ReadModels,
  { seats }: DirectorySettings,
): (key: string) => boolean {
  const referenced = [...policy.allPublished()].map(({ book }) => referencedGroups(book));
  const seatGroups = new Set(seats?.groups.map(entryKey));
  return (key) => seatGroups.has(key) || referenced.some((isReferenced) => isReferenced(key));
}

/**
 * Halts if a name in use gains members, and is new to this directory or belongs to several of its groups. Rules know a
 * group only by its name, and any user may be able to create a group with that name.
 */
function checkAmbiguousGroups(
  models: ReadModels,
  settings: DirectorySettings,
  { before, after }: PlannedImport,
  duplicateNames: ReadonlySet<string>,
): HaltReason[] {
  const sizes = new Map<string, { before: number; after: number }>();
  const getSizes = (group: string) => memoised(sizes, group, () => ({ before: 0, after: 0 }));
  for (const { groups } of before.values()) for (const group of groups) getSizes(entryKey(group)).before += 1;
  const names = new Map<string, string>();
  for (const [key, { groups }] of after) {
    const previousGroups = before.get(key)?.groups.map(entryKey) ?? [];
    for (const group of groups) {
      const groupKey = entryKey(group);
      getSizes(groupKey).after += 1;
      const isAmbiguous = getSizes(groupKey).before === 0 || duplicateNames.has(groupKey);
      if (isAmbiguous && !previousGroups.includes(groupKey)) names.set(groupKey, group);
    }
  }
  // Another list may have a group of this name, nested in one that is in use.
  const otherLists = models.directory
    .lists()
    .filter(({ name }) => entryKey(name) !== entryKey(settings.groupsList));
  const getParents = (key: string) => otherLists.flatMap(({ entries }) => entries.get(key)?.groups ?? []);
  const isInUse = createGroupUsageCheck(models, settings);
  return [...names]
    .filter(([, name]) => withAncestorGroups([name], getParents).map(entryKey).some(isInUse))
    .map(([key, name]) => ({ what: 'namesake', name, ...getSizes(key) }));
}

/** Halts if a group loses many members. Only groups that rules use or that grant seats are checked. */
function checkShrunkGroups(
  models: ReadModels,
  settings: DirectorySettings,
  { users, groupsBefore, groupsAfter }: PlannedChanges,
): HaltReason[] {
  const isInUse = createGroupUsageCheck(models, settings);
  const sizes = new Map<string, { before: number; lost: number }>();
  for (const key of users.before.keys()) {
    const previousGroups = groupsBefore(key);
    const currentGroups = groupsAfter(key);
    for (const group of previousGroups) {
      const size = sizes.get(group) ?? { before: 0, lost: 0 };
      size.before += 1;
      if (!currentGroups.has(group)) size.lost += 1;
      sizes.set(group, size);
    }
  }
  return [...sizes].flatMap(([name, size]): HaltReason[] => {
    if (!exceedsLossLimit(size.lost, size.before, settings) || !isInUse(name)) return [];
    return [{ what: 'group', name, before: size.before, after: size.before - size.lost }];
  });
}

function checkLostSeats(settings: DirectorySettings, { changes, sizeBefore }: SeatsPlan): HaltReason[] {
  const retired = changes.filter(({ kind }) => kind === 'retire').length;
  if (!exceedsLossLimit(retired, sizeBefore, settings)) return [];
  return [{ what: 'seats', name: settings.name, before: sizeBefore, after: sizeBefore - retired }];
}

/** Halts if many users lose their certificates, since their mail might then be delivered unencrypted. */
function checkLostCertificates(
  settings: DirectorySettings,
  { lostCount, sizeBefore }: ClientCertificatesPlan,
): HaltReason[] {
  if (!exceedsLossLimit(lostCount, sizeBefore, settings)) return [];
  return [{ what: 'certificates', name: settings.name, before: sizeBefore, after: sizeBefore - lostCount }];
}
