/** What belongs to one organisation: by its mail domains. */

import { addressOf, domainOf } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface Scope {
  readonly organisation: string;
  /** The address is in one of its mail domains. */
  has(address: string): boolean;
  /** The same for one that somebody typed; refused when it is none. Read as whoever uses it reads it. */
  hasTyped(address: string): boolean;
  /** The same for a domain that somebody typed. */
  hasDomain(domain: string): boolean;
}

type People = Pick<ReadModels, 'people'>;

/** At a past moment it is what was theirs then and is still theirs `today`. */
export function scopeOf(models: People, organisation: string, today: People = models): Scope {
  const has = (address: string): boolean =>
    models.people.organisationOf(address) === organisation &&
    today.people.organisationOf(address) === organisation;
  return {
    organisation,
    has,
    hasTyped: (address) => has(addressOf(address)),
    hasDomain: (domain) => has(`x@${domainOf(domain)}`),
  };
}

/** What is another's is not there: no answer tells whether it exists. */
export const notFound = (what: string): AdminRefusal => new AdminRefusal('unknown', what);
