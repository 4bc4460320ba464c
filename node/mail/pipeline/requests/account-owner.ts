/** Keeps an organisation's rules and rule tests from seeing the webmail accounts of other organisations' senders. */
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Whether the account belongs to an organisation that is isolated from this one. With `isStrict`, to any other. */
export function isForeignAccount(
  { organisations, users }: Pick<ReadModels, 'organisations' | 'users'>,
  account: WebmailAccount,
  organisation: string,
  isStrict = false,
): boolean {
  const owner = users.findOrganisation(account.sender) ?? FIRST_ORGANISATION;
  return account.status !== 'absent' && organisations.areIsolated(organisation, owner, isStrict);
}
