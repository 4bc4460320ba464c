/** The language in which the gateway writes to one of its users. */

import type { Language } from '#domain/kernel/language.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The language of the address's mail domain; English for an external address. */
export const getAddressLanguage = ({ users }: Pick<ReadModels, 'users'>, address: string): Language =>
  users.findDomain(address)?.settings.language ?? 'en';
