/** Validates an organisation name entered by an operator. */

import type { ReadModels } from '#projections/read-models.ts';
import { AdminRefusal } from './admin-request.ts';

export function knownOrganisation(
  { organisations }: Pick<ReadModels, 'organisations'>,
  name: string,
): string {
  if (!organisations.has(name)) throw new AdminRefusal('unknown', 'There is no organisation with this name.');
  return name;
}
