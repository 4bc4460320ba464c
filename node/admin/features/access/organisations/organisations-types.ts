/** The organisations that share this cluster, for the management. */
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface OrganisationRow {
  /** `first`: the one that has every mail domain which was given to no other. */
  readonly name: string;
  readonly domains: readonly string[];
  /** It has a rule book of its own; else the common one decides. */
  readonly ownRules: boolean;
  /** People of other organisations to whom the common rules give copies of its mail, or alerts about it. */
  readonly readElsewhere: readonly string[];
  /** Operators who see nothing but this organisation. */
  readonly operators: readonly string[];
}

export interface OrganisationsService {
  /** The first one first. */
  list(): Promise<readonly OrganisationRow[]>;
  add(request: { name: string }, by: Actor): Promise<void>;
  /** Refused while it has mail domains or operators. */
  remove(request: { name: string }, by: Actor): Promise<void>;
  /** A mail domain of ours belongs to this organisation from now on, with its people. */
  giveDomain(request: { domain: string; organisation: string }, by: Actor): Promise<void>;
}
