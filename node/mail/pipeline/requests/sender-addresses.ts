/** Determines whose keys sign a message whose From address is not its author's. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { FromSigners } from '#domain/policy/facts.ts';
import { SIGN_AS_ATTRIBUTE } from '#domain/users/attribute-names.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { userAddressVariants } from '#node/pki/keyring/user-names.ts';
import { visibleLists } from '#projections/list-visibility.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Both signers are undefined if the author may not sign as `from`. */
export function findFromSigners(
  models: ReadModels,
  organisation: string,
  author: string,
  from: string,
): Omit<FromSigners, 'publicSigners'> {
  const isCertified = isInSigningCertificate(models, author, from);
  const isAllowed =
    isCertified || isGranted(models, organisation, author, from) || isAlias(models, author, from);
  // An address that cannot get keys must not make the message bounce.
  const signer = isAllowed && models.users.mayHaveSeat(from) ? from : undefined;
  return { smime: isCertified ? author : signer, openpgp: signer };
}

/** Only a plus sign counts, because `anna-maria@` may be a colleague whom the gateway does not know yet. */
const listVariants = (models: ReadModels, address: string): string[] =>
  address.includes('+') ? userAddressVariants(models, address) : [address];

function isInSigningCertificate({ users, certificates }: ReadModels, user: string, address: string): boolean {
  const sha256 = users.findEnrolled(user)?.smime?.signature.certificate;
  return certificates.listByAddress(address).some(({ facts }) => facts.sha256 === sha256);
}

function isGranted(models: ReadModels, organisation: string, user: string, address: string): boolean {
  const lists = visibleLists(models, organisation, user);
  const { attributes } = models.directory.getUserFacts(listVariants(models, user), lists);
  return (attributes[SIGN_AS_ATTRIBUTE] ?? []).some((granted) => entryKey(granted) === entryKey(address));
}

/** A `+tag` address needs a seat already: a new tag for each ticket would otherwise buy a certificate for each. */
function isAlias(models: ReadModels, user: string, address: string): boolean {
  const isKnown = models.users.findEnrolled(address) !== null || findListedUser(models, address) !== null;
  return isKnown && identifyUser(models, user) === identifyUser(models, address);
}

/** The primary address. A distribution list is not a user. */
function findListedUser({ directory }: ReadModels, address: string): string | null {
  const primary = directory.findPrimaryAddress(address);
  return primary !== null && directory.isUserEntry(primary) ? primary : null;
}

/** Returns the same string for all addresses of one user. */
export function identifyUser(models: ReadModels, address: string): string {
  const untagged = listVariants(models, address).at(-1) ?? address;
  return findListedUser(models, address) ?? findListedUser(models, untagged) ?? addressKey(untagged);
}
