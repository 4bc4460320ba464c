/** A name that an operator gave, if there is such an organisation. */

import type { ReadModels } from '#projections/read-models.ts';
import { AdminRefusal } from './admin-request.ts';

export function knownOrganisation(
  { organisations }: Pick<ReadModels, 'organisations'>,
  name: string,
): string {
  if (!organisations.has(name)) throw new AdminRefusal('unknown', 'There is no organisation with this name.');
  return name;
}
