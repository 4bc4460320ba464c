/** Decides what belongs to an organisation, based on its mail domains. */

import { parseAddressInput, parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { PlainTextCode } from '#node/admin/server/api/refusal-text.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface Scope {
  readonly organisation: string;
  domains(): string[];
  /** Whether the address is in one of its mail domains. */
  has(address: string): boolean;
  /** Whether the domain is one of its mail domains. */
  ownsDomain(domain: string): boolean;
  /** Like `has`, for user input. Parses the address as the services do, and throws if it is invalid. */
  hasRawAddress(address: string): boolean;
  /** Like `ownsDomain`, for user input. Throws if the domain is invalid. */
  hasRawDomain(domain: string): boolean;
}

type UserModels = Pick<ReadModels, 'users'>;

/** In a past view, the scope covers what belonged to the organisation then and still does now. */
export function createOrganisationScope(
  models: UserModels,
  organisation: string,
  currentModels: UserModels = models,
): Scope {
  const has = (address: string): boolean =>
    models.users.findOrganisation(address) === organisation &&
    currentModels.users.findOrganisation(address) === organisation;
  // The read model looks up addresses, of which only the domain matters.
  const ownsDomain = (domain: string): boolean => has(`postmaster@${domain}`);
  return {
    organisation,
    domains: () => [...models.users.domains()].map(({ domain }) => domain).filter(ownsDomain),
    has,
    ownsDomain,
    hasRawAddress: (address) => has(parseAddressInput(address)),
    hasRawDomain: (domain) => ownsDomain(parseDomainInput(domain)),
  };
}

/** Another organisation's data is reported as not found, so that responses do not reveal whether it exists. */
export const notFound = (text: PlainTextCode): AdminRefusal => new AdminRefusal('unknown', text);
