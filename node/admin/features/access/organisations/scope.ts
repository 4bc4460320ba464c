/** Decides what belongs to an organisation, based on its mail domains. */

import { addressOf, domainOf } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { PlainTextCode } from '#node/admin/server/api/refusal-text.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface Scope {
  readonly organisation: string;
  domains(): string[];
  /** Whether the address is in one of its mail domains. */
  has(address: string): boolean;
  /** Like `has`, for user input. Parses the address as the services do, and throws if it is invalid. */
  hasTyped(address: string): boolean;
  /** Like `hasTyped`, for a domain. */
  hasDomain(domain: string): boolean;
}

type UserModels = Pick<ReadModels, 'people'>;

/** In a past view, the scope covers what belonged to the organisation then and still does `today`. */
export function scopeOf(models: UserModels, organisation: string, today: UserModels = models): Scope {
  const has = (address: string): boolean =>
    models.people.organisationOf(address) === organisation &&
    today.people.organisationOf(address) === organisation;
  return {
    organisation,
    domains: () =>
      [...models.people.domains()].map(({ domain }) => domain).filter((domain) => has(`x@${domain}`)),
    has,
    hasTyped: (address) => has(addressOf(address)),
    hasDomain: (domain) => has(`x@${domainOf(domain)}`),
  };
}

/** Another organisation's data is reported as not found, so that responses do not reveal whether it exists. */
export const notFound = (text: PlainTextCode): AdminRefusal => new AdminRefusal('unknown', text);
