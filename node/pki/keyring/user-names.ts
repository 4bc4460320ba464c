/** Tells a subaddress of one of our users from another user's address that only looks like one. */

import { domainOf } from '#domain/formats/address/address.ts';
import type { ReadModels } from '#projections/read-models.ts';

type Models = Pick<ReadModels, 'reach' | 'directory' | 'people'>;

/** The address, followed by the address without its tag unless that is someone else's: `anna-maria@` may not be Anna. */
export function namesOfUser(models: Models, address: string): string[] {
  const [, base] = models.reach.namesOf(address);
  return base === undefined || isOtherUser(models, address, base) ? [address] : [address, base];
}

function isOtherUser({ reach, directory, people }: Models, address: string, base: string): boolean {
  const listed = directory.personOf(address);
  if (listed !== null) return directory.personOf(base) !== listed;
  const person = people.person(address);
  if (person === null) return false;
  // Sending from `name+tag@` enrols that address too, and nobody's name contains a plus sign.
  return person.byOperator === true || reach.of(domainOf(address)).mark !== '+';
}
