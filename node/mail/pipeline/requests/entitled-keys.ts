/**
 * The keys with which an old message may be decrypted for a user.
 *
 * A domain key opens the mail of every colleague. It is used only for encrypted data that the message trace shows was delivered
 * to this user.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { findNewAddress, listOwnerAddresses } from '#node/mail/directory/owner-addresses.ts';
import type { DecryptKeys } from '#node/mail/pipeline/contracts/facts.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { listDecryptionCertificates, listDecryptionOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { userAddressVariants } from '#node/pki/keyring/user-names.ts';
import type { Request, Result } from '#node/platform/ipc/port.ts';
import type { FindDeliveries } from '#node/storage/trace/deliveries.ts';
import { getHeldSinceMs } from '#projections/open-delegations.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The user's current and former addresses. A former address stands only for itself, because a successor may read its mail. */
export function listUserAddresses(models: ReadModels, address: string): string[] {
  const { directory, users } = models;
  const organisation = users.findOrganisation(address);
  const candidates = userAddressVariants(models, address).flatMap((name) => {
    if (findNewAddress(models, name) !== null) return [name];
    if (directory.listAccountAddresses(name).former.includes(entryKey(name))) return [name];
    // An entry may list a colleague's primary address as an alias, but the colleague gets that mail.
    const user = directory.findPrimaryAddress(name);
    return listOwnerAddresses(models, name).filter(
      (alias) => (directory.findPrimaryAddress(alias) ?? user) === user,
    );
  });
  return [...new Set(candidates)].filter(
    (name) =>
      parseDomainKeysAddress(name) === null &&
      (users.findOrganisation(name) ?? organisation) === organisation,
  );
}

/** The personal keys of `addresses`, and the domain keys of those in `domainKeyAddresses`. Retired and expired keys are included. */
export function collectDecryptKeys(
  models: ReadModels,
  addresses: readonly string[],
  domainKeyAddresses: readonly string[],
): DecryptKeys {
  const certificates = addresses.flatMap((name) =>
    listDecryptionCertificates(models, name, { withDomain: domainKeyAddresses.includes(name) }),
  );
  const openPgp = addresses.flatMap((name) =>
    listDecryptionOpenPgpKeys(models, name, { withDomain: domainKeyAddresses.includes(name) }),
  );
  return {
    decryptCertificates: [
      ...new Map(certificates.map((key) => [Buffer.from(key.certificate).toString('base64'), key])).values(),
    ],
    decryptOpenPgp: [...new Map(openPgp.map((key) => [key.keyId, key])).values()],
  };
}

const countKeys = (keys: DecryptKeys): number => keys.decryptCertificates.length + keys.decryptOpenPgp.length;

/** When an address gets a new holder, the keys from before remain the previous owner's. */
function withoutInheritedKeys(
  models: ReadModels,
  addresses: readonly string[],
  keys: DecryptKeys,
): DecryptKeys {
  const ownAddresses = new Set(addresses.map(addressKey));
  const isOwn = ({ keyId }: { readonly keyId: string }): boolean => {
    const key = models.ownKeys.get(keyId);
    if (key?.facts.owner.kind !== 'person') return true;
    const { address } = key.facts.owner;
    // A key of any other address is here because an operator assigned it.
    return !ownAddresses.has(addressKey(address)) || key.since >= getHeldSinceMs(models, address);
  };
  return {
    decryptCertificates: keys.decryptCertificates.filter(isOwn),
    decryptOpenPgp: keys.decryptOpenPgp.filter(isOwn),
  };
}

export async function findEntitledKeys(
  { models, findDeliveries }: { readonly models: ReadModels; readonly findDeliveries: FindDeliveries },
  { address, ciphertext }: Request<MainPort['entitledKeys']>,
): Promise<Result<MainPort['entitledKeys']>> {
  const addresses = listUserAddresses(models, address);
  const collectKeys = (domainKeyAddresses: readonly string[]): DecryptKeys =>
    withoutInheritedKeys(models, addresses, collectDecryptKeys(models, addresses, domainKeyAddresses));
  const personalKeys = collectKeys([]);
  if (countKeys(collectKeys(addresses)) === countKeys(personalKeys))
    return { ...personalKeys, isUnconfirmed: false };
  const { deliveries, isComplete } = await findDeliveries(ciphertext);
  const confirmed = addresses.filter((name) =>
    deliveries.some(
      ({ recipient, atMs }) =>
        // Mail from before the address was reassigned belongs to its previous owner.
        atMs >= getHeldSinceMs(models, name) &&
        userAddressVariants(models, recipient).some((alias) => addressKey(alias) === addressKey(name)),
    ),
  );
  return { ...collectKeys(confirmed), isUnconfirmed: confirmed.length === 0 && !isComplete };
}
