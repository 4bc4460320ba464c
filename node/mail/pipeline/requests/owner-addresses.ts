/** Lists all addresses of the user to whom an address belongs. */

import { entryKey } from '#domain/users/list-entry.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Includes addresses from before a rename, and those of users who have left. */
export function listOwnerAddresses(
  { directory, users }: Pick<ReadModels, 'directory' | 'users'>,
  address: string,
): string[] {
  const directoryAddresses = directory.listAddresses(address);
  const { current: currentAddresses, former } = directory.listAccountAddresses(address);
  // An operator may have reassigned it to someone who is in no list.
  const isReassigned = (alias: string): boolean => users.findEnrolled(alias)?.byOperator === true;
  if (former.includes(entryKey(address)) && isReassigned(address)) return directoryAddresses;
  return [
    ...new Set([
      ...directoryAddresses,
      ...currentAddresses,
      ...former.filter((alias) => !isReassigned(alias)),
    ]),
  ];
}
