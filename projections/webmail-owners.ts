/**
 * An address has separate webmail accounts for organisations that are isolated from each other, because a sender who gets
 * an account's password can read all of its messages. An account belongs to the organisation of that sender.
 */
import { currentAccount } from '#domain/partners/webmail/address-accounts.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { ReadModels } from './read-models.ts';

export type OwnerModels = Pick<ReadModels, 'organisations' | 'users' | 'webmail'>;

/** The organisation that owns a sender's accounts. Null for a removed domain that may have been isolated. */
function findOwner({ organisations, users }: OwnerModels, sender: string): string | null {
  const organisation = users.findOrganisation(sender);
  if (organisation === null) return organisations.mayHaveIsolated() ? null : FIRST_ORGANISATION;
  return organisations.isIsolated(organisation) ? organisation : FIRST_ORGANISATION;
}

/** Whether this sender's messages may go to the account, and its password to this sender. */
export const isAccountFor = (models: OwnerModels, account: WebmailAccount, sender: string): boolean =>
  findOwner(models, account.sender) === findOwner(models, sender);

export const listAccountsForSender = (
  models: OwnerModels,
  address: string,
  sender: string,
): WebmailAccount[] =>
  models.webmail.listAccounts(address).filter((account) => isAccountFor(models, account, sender));

/** The account that receives this sender's new messages. If it is not open, the next message opens one. */
export const getCurrentAccountForSender = (
  models: OwnerModels,
  address: string,
  sender: string,
): WebmailAccount => currentAccount(listAccountsForSender(models, address, sender));

/** Groups the accounts of one address. */
export const groupByOwner = (
  models: OwnerModels,
  accounts: readonly WebmailAccount[],
): WebmailAccount[][] => [...Map.groupBy(accounts, ({ sender }) => findOwner(models, sender)).values()];

/** The open accounts that receive an address's new messages, one for each owner. */
export const currentAccounts = (models: OwnerModels, address: string): WebmailAccount[] =>
  groupByOwner(models, models.webmail.listAccounts(address))
    .map(currentAccount)
    .filter(({ status }) => status === 'open');
