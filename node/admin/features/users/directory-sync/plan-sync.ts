/**
 * Determines what a directory's contents would change in the lists that rules use and in the seats. Changes nothing. A
 * seat lets a user sign and decrypt with the gateway. A list entry's `also` holds its aliases.
 */

import { type Directory, directoryKey } from '#domain/users/directories.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { withAncestorGroups } from '#domain/users/nested-groups.ts';
import { sample } from '#node/admin/features/users/directory/directory-types.ts';
import type { PlannedImport } from '#node/admin/features/users/directory/plan-import.ts';
import { toPublishingPreview } from '#node/admin/features/users/directory/write-certificates.ts';
import type { DirectoryProjection } from '#projections/directory.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { entriesByName } from './accounts.ts';
import type { ClientCertificatesPreview, SeatsPreview, SyncPreview } from './directories-types.ts';
import { type ClientCertificatesPlan, planClientCertificates } from './plan-client-certificates.ts';
import { planGroups, planUsers } from './plan-lists.ts';
import { planSeats, type SeatsPlan } from './plan-seats.ts';
import { type PublishingPlan, planPublishing } from './publishing.ts';
import type { DirectoryContents } from './read-entries.ts';
import { findHalts } from './sync-halts.ts';

export interface SyncPlan {
  readonly users: PlannedImport;
  readonly groups: PlannedImport | null;
  readonly seats: SeatsPlan | null;
  readonly certificates: ClientCertificatesPlan;
  readonly publishing: PublishingPlan | null;
  readonly preview: SyncPreview;
}

type Entries = ReadonlyMap<string, ListEntry>;
const NO_ENTRIES: Entries = new Map();

export function planSync(
  models: ReadModels,
  { settings, isStarted }: Directory,
  contents: DirectoryContents,
  atMs: number,
): SyncPlan {
  const { groupsList } = settings;
  const accounts = entriesByName(contents.users);
  const users = planUsers(models, settings, contents, accounts);
  // Group members are resolved against the users from this same sync.
  const directory = users.directoryAfter;
  const groups = planGroups({ directory, policy: models.policy }, settings, contents);
  const storedGroups = models.directory.list(groupsList)?.entries ?? NO_ENTRIES;
  const groupsBefore = createMembershipLookup(users.before, storedGroups, models.directory);
  const groupsAfter = createMembershipLookup(users.after, groups?.after ?? storedGroups, directory);
  const seatGroups = settings.seats?.groups.map(entryKey) ?? [];
  const hasSeat = (userGroups: ReadonlySet<string>): boolean =>
    seatGroups.length === 0 || seatGroups.some((group) => userGroups.has(group));
  const seats =
    settings.seats &&
    planSeats({
      models,
      settings,
      users: users.after,
      accounts,
      atMs,
      possibleSharedMailboxes: contents.possibleSharedMailboxes,
      isInSeatGroup: (key) => hasSeat(groupsAfter(key)),
    });
  const certificates = planClientCertificates({
    models,
    users: users.after,
    accounts,
    lists: directory,
    atMs,
    entries: settings.readsCertificates ? contents.certificates : [],
    before: models.clientCertificates.holders(directoryKey(settings.name)),
  });
  const publishing = planPublishing(models, settings, contents, atMs);
  const emptyGroups = groupsWithoutMembers(settings.seats?.groups ?? [], users.after, groupsAfter);
  const halts = findHalts(models, { settings, isStarted }, contents, {
    users,
    groups,
    seats,
    certificates,
    emptyGroups,
    groupsBefore,
    groupsAfter,
    hasSeat,
  });
  const preview: SyncPreview = {
    name: settings.name,
    isStarted,
    halts,
    notAsked: contents.notAsked,
    warnings: contents.warnings,
    people: users.preview,
    groups: groups?.preview ?? null,
    certificates:
      settings.readsCertificates || certificates.sizeBefore > 0 ? toCertificatesPreview(certificates) : null,
    published: publishing && toPublishingPreview(publishing, []),
    seats: seats && { ...toSeatsPreview(seats), emptyGroups },
  };
  return { users, groups, seats, certificates, publishing, preview };
}

function groupsWithoutMembers(
  seatGroups: readonly string[],
  users: Entries,
  getGroups: (key: string) => ReadonlySet<string>,
): string[] {
  const empty = new Map(seatGroups.map((group) => [entryKey(group), group]));
  for (const key of users.keys()) {
    if (empty.size === 0) break;
    for (const group of getGroups(key)) empty.delete(group);
  }
  return [...empty.values()];
}

function toSeatsPreview(plan: SeatsPlan): Omit<SeatsPreview, 'emptyGroups'> {
  const { changes, size, manuallyManaged, externalCount } = plan;
  const addresses = (kind: 'grant' | 'retire'): string[] =>
    changes.flatMap((change) => (change.kind === kind ? [change.address] : []));
  return {
    size,
    given: sample(addresses('grant')),
    retired: sample(addresses('retire')),
    renamed: sample(
      changes.flatMap((change) =>
        change.kind === 'rename' ? [{ from: change.before, to: change.address }] : [],
      ),
    ),
    operators: sample(manuallyManaged),
    strangers: externalCount,
  };
}

function toCertificatesPreview(plan: ClientCertificatesPlan): ClientCertificatesPreview {
  const { size, changes, passedOver } = plan;
  const updated = changes.filter(({ certificates }) => certificates.length > 0);
  const removed = changes.filter(({ certificates }) => certificates.length === 0);
  return {
    size,
    taken: sample(updated.map(({ address }) => address)),
    gone: sample(removed.map(({ address }) => address)),
    passedOver: sample(passedOver),
  };
}

/**
 * Returns a lookup of all of a user's groups, including nested ones. Each group is followed upwards only once. `groups`
 * maps members to their direct groups. Pure.
 */
function createMembershipLookup(
  users: Entries,
  groups: Entries,
  lists: Pick<DirectoryProjection, 'findPrimaryAddress'>,
): (key: string) => ReadonlySet<string> {
  const ancestorCache = new Map<string, readonly string[]>();
  const getAncestors = (group: string): readonly string[] => {
    const key = entryKey(group);
    const cached = ancestorCache.get(key);
    if (cached) return cached;
    const ancestors = withAncestorGroups([group], (member) => groups.get(member)?.groups ?? []).map(entryKey);
    ancestorCache.set(key, ancestors);
    return ancestors;
  };
  return (key) => {
    const user = users.get(key);
    // As in rules, a file may name the user by an address that is no longer the primary one.
    const aliasKeys = (user?.also ?? [])
      .map(entryKey)
      .filter((alias) => alias.includes('@') && groups.has(alias) && lists.findPrimaryAddress(alias) === key);
    const directGroups = [
      ...(user?.groups ?? []),
      ...[key, ...aliasKeys].flatMap((member) => groups.get(member)?.groups ?? []),
    ];
    return new Set(directGroups.flatMap(getAncestors));
  };
}
