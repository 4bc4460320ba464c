/**
 * Determines which users gain or lose a seat through a directory, and whose address changes. Pure. A seat lets a user
 * sign and decrypt with the gateway.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { type DirectorySettings, directoryKey } from '#domain/users/directories.ts';
import type { ListEntry } from '#domain/users/list-entry.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { EnrolledUser } from '#projections/users.ts';
import { type Account, type EntriesByName, findUserEntries, isDisabled, toAccount } from './accounts.ts';

export type SeatChange =
  | { readonly kind: 'grant' | 'link'; readonly address: string; readonly account: Account }
  | {
      readonly kind: 'rename';
      readonly address: string;
      readonly before: string;
      readonly account: Account;
      /** The seat at the new address is managed by operators or another directory, and is left unchanged. */
      readonly isManagedElsewhere: boolean;
    }
  | { readonly kind: 'retire'; readonly address: string };

export interface SeatsPlan {
  readonly changes: readonly SeatChange[];
  /** Seats managed by this directory before the sync; `size` is the number after it. */
  readonly sizeBefore: number;
  readonly size: number;
  /** Users whose seat is managed by operators. */
  readonly manuallyManaged: readonly string[];
  /** Number of users outside our mail domains. */
  readonly externalCount: number;
}

interface EligibleUser {
  readonly address: string;
  readonly account: Account;
}

export interface SeatSources {
  readonly models: Pick<ReadModels, 'users' | 'directories'>;
  readonly settings: DirectorySettings;
  readonly users: ReadonlyMap<string, ListEntry>;
  readonly accounts: EntriesByName;
  readonly atMs: number;
  /** The IDs of disabled accounts that may be shared mailboxes. They neither gain nor lose a seat. */
  readonly possibleSharedMailboxes?: ReadonlySet<string> | undefined;
  /** Whether an entry of `users` is in a seat group. */
  readonly isInSeatGroup: (key: string) => boolean;
}

export function planSeats(sources: SeatSources): SeatsPlan {
  const { models, settings } = sources;
  const directory = directoryKey(settings.name);
  const seatsByAccount = new Map<string, EnrolledUser>();
  for (const user of models.users.listEnrolledUsers())
    if (user.link?.directory === directory) seatsByAccount.set(user.link.id, user);
  const keepsSeat = (id: string): boolean =>
    sources.possibleSharedMailboxes?.has(id) === true && seatsByAccount.has(id);
  const { eligible, externalCount } = findEligibleUsers(sources, keepsSeat);
  const addresses = new Set([...eligible.values()].map(({ address }) => addressKey(address)));
  const changes: SeatChange[] = [];
  const manuallyManaged: string[] = [];
  let size = 0;
  for (const [id, candidate] of eligible) {
    const change = planSeatChange(sources, candidate, seatsByAccount.get(id));
    if (change === 'managed-elsewhere') manuallyManaged.push(candidate.address);
    else {
      size += 1;
      if (change) changes.push(change);
    }
  }
  for (const [id, { address }] of seatsByAccount) {
    // An account that was deleted and recreated has a new ID.
    if (!eligible.has(id) && !addresses.has(addressKey(address))) changes.push({ kind: 'retire', address });
  }
  return { changes, sizeBefore: seatsByAccount.size, size, manuallyManaged, externalCount };
}

function findEligibleUsers(
  { models, users, accounts, atMs, isInSeatGroup }: SeatSources,
  keepsSeat: (id: string) => boolean,
): {
  eligible: ReadonlyMap<string, EligibleUser>;
  externalCount: number;
} {
  const byAddress = new Map<string, EligibleUser & { readonly isPrimary: boolean }>();
  let externalCount = 0;
  for (const [key, user] of users) {
    const { name, also: aliases } = user;
    const activeAccounts = findUserEntries(user, accounts)
      .filter((entry) => !isDisabled(entry, atMs) || keepsSeat(toAccount(entry).id))
      .map(toAccount);
    if (activeAccounts.length === 0 || !isInSeatGroup(key)) continue;
    const address = [name, ...aliases].find(
      (candidate) => candidate.includes('@') && models.users.findDomain(candidate),
    );
    if (address === undefined) {
      externalCount += 1;
      continue;
    }
    // Several accounts may share an address, in any order. It stays with the one that has the seat.
    const state = models.users.getState(addressKey(address));
    const holder = activeAccounts.find(({ id }) => state.status === 'enrolled' && state.link?.id === id);
    const isPrimary = address === name;
    const existing = byAddress.get(addressKey(address));
    if (!existing || (isPrimary && !existing.isPrimary) || (isPrimary === existing.isPrimary && holder))
      byAddress.set(addressKey(address), { address, account: holder ?? activeAccounts[0]!, isPrimary });
  }
  return {
    eligible: new Map([...byAddress.values()].map((candidate) => [candidate.account.id, candidate])),
    externalCount,
  };
}

/** Returns null if nothing needs to change. */
function planSeatChange(
  sources: SeatSources,
  eligible: EligibleUser,
  currentSeat: EnrolledUser | undefined,
): SeatChange | null | 'managed-elsewhere' {
  const { models, settings } = sources;
  const { address, account } = eligible;
  if (currentSeat && addressKey(currentSeat.address) !== addressKey(address)) {
    const isManagedElsewhere = planSeatChange(sources, eligible, undefined) === 'managed-elsewhere';
    return { kind: 'rename', address, before: currentSeat.address, account, isManagedElsewhere };
  }
  const state = models.users.getState(addressKey(address));
  if (state.status === 'removed' && !state.retired) return 'managed-elsewhere';
  if (state.status !== 'enrolled') return { kind: 'grant', address, account };
  if (currentSeat) return hasSameName(currentSeat, account) ? null : { kind: 'link', address, account };
  const { link } = state;
  const isManuallyEnrolled = link === undefined && models.users.findEnrolled(addressKey(address))?.byOperator;
  if (link === null || (isManuallyEnrolled && !settings.seats?.takesOver)) return 'managed-elsewhere';
  // Another directory manages this user for as long as that directory exists.
  const isLinkedElsewhere = link && link.directory !== directoryKey(settings.name);
  return isLinkedElsewhere && models.directories.find(link.directory)
    ? 'managed-elsewhere'
    : { kind: 'link', address, account };
}

const hasSameName = (user: EnrolledUser, { name }: Account): boolean => name === '' || user.name === name;
