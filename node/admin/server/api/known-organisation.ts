/** Validates an organisation name entered by an operator. */

import type { ReadModels } from '#projections/read-models.ts';
import { AdminRefusal } from './admin-request.ts';

export function requireKnownOrganisation(
  { organisations }: Pick<ReadModels, 'organisations'>,
  name: string,
): string {
  if (!organisations.has(name)) throw new AdminRefusal('unknown', 'organisations.notFound');
  return name;
}
