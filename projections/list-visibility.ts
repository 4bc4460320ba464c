/** Which lists and directories may describe an address to an organisation's rules and operators. */

import { ALL_ORGANISATIONS } from '#domain/users/list-organisation.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { ListFilter } from './directory.ts';
import type { ReadModels } from './read-models.ts';

export type VisibilityModels = Pick<ReadModels, 'organisations' | 'listOrganisations' | 'users'>;

/**
 * An assigned list serves its organisation only. Any other list describes each organisation's users to that organisation,
 * and external addresses to the first one. With `isStrict`, organisations count as isolated even if they are not.
 * Returns undefined if every list is visible.
 */
export function visibleLists(
  { organisations, listOrganisations, users }: VisibilityModels,
  organisation: string,
  address: string,
  isStrict = false,
): ListFilter | undefined {
  if (!organisations.hasMultiple() && listOrganisations.byId.size === 0) return undefined;
  const isHidden = (other: string): boolean => organisations.areIsolated(organisation, other, isStrict);
  const owner = users.findOrganisation(address);
  if (owner !== null && isHidden(owner)) return () => false;
  return (list) => {
    const assigned = listOrganisations.getState(list.toLowerCase());
    if (assigned !== null) return assigned === organisation || assigned === ALL_ORGANISATIONS;
    return owner !== null || !isHidden(FIRST_ORGANISATION);
  };
}
