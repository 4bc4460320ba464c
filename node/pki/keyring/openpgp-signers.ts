/**
 * The OpenPGP keys that may have signed for an address: its domain gateway's, the external user's and our own users'.
 *
 * `models.keyAssignments` holds the keys that operators assigned to addresses and domains.
 */

import { getDomain } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { domainKeysAddress, domainSignerAddress } from '#domain/users/domain-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { listVisiblePartnerKeys } from '#projections/upload-trust.ts';
import { listOwnOpenPgpKeys, type OwnOpenPgpKey } from './own-keys.ts';

/** The candidate keys, and whether each is trusted. */
export interface OpenPgpSigners {
  readonly keys: readonly {
    readonly publicKey: Uint8Array;
    readonly fingerprint: string;
    readonly trusted: boolean;
    /** Set if the key is recorded as revoked or distrusted. Its signatures fail with this problem. */
    readonly blocked?: 'revoked' | 'not-trusted' | undefined;
    /** For a gateway's key, the mail domain that it signs for. Absent for a personal key. */
    readonly gatewayOf?: string;
  }[];
}

export interface SignersRequest {
  readonly addresses: readonly string[];
  /** The key ID and fingerprint that the signature names. */
  readonly keyIds?: readonly string[];
  /** The content has no sender, so the addresses of the external key with that fingerprint count too. */
  readonly isSenderUnknown?: boolean;
}

export function findOpenPgpSigners(
  models: ReadModels,
  { addresses, keyIds = [], isSenderUnknown }: SignersRequest,
): OpenPgpSigners {
  const keyOwners = isSenderUnknown
    ? keyIds.flatMap((id) => models.partnerKeys.get(id)?.facts.addresses ?? [])
    : [];
  const keys = [...addresses, ...keyOwners].flatMap((address) => [
    ...listGatewayKeys(models, getDomain(address)),
    // One verdict serves the recipients of all organisations.
    ...listVisiblePartnerKeys(models, address, null).map((key) => ({
      publicKey: fromBase64Url(key.facts.publicKey),
      fingerprint: key.fingerprint,
      trusted: key.status === 'trusted',
      ...(key.status === 'revoked' && { blocked: 'revoked' as const }),
      ...(key.status === 'distrusted' && { blocked: 'not-trusted' as const }),
    })),
    ...listOwnSigners(models, address).map((key) => ({
      publicKey: key.publicKey,
      fingerprint: key.fingerprint,
      trusted: true,
    })),
  ]);
  return { keys };
}

/** A key from diverged events only decrypts, so a signature made with it proves nothing. */
const listOwnSigners = (models: ReadModels, address: string): OwnOpenPgpKey[] =>
  listOwnOpenPgpKeys(models, address).filter(({ keyId }) => !models.ownKeys.get(keyId)?.facts.recovered);

/** Keys that name the domain's gateway. `gatewayOf` is set only if they are assigned to the domain or are our own. */
function listGatewayKeys(models: ReadModels, domain: string): OpenPgpSigners['keys'] {
  const { keyAssignments } = models;
  const assigned = new Set(keyAssignments.get(domain).keys.map(({ key }) => key));
  const names = [domainKeysAddress(domain), domainSignerAddress(domain)];
  const partnerKeys = new Set(names.flatMap((name) => listVisiblePartnerKeys(models, name, null)));
  const partnerEntries = [...partnerKeys]
    .filter(({ status }) => status !== 'revoked')
    .map(({ facts, fingerprint, status }) => {
      const isAssigned = status !== 'distrusted' && assigned.has(`openpgp/${fingerprint}`);
      const publicKey = fromBase64Url(facts.publicKey);
      return isAssigned
        ? { publicKey, fingerprint, trusted: true, gatewayOf: domain }
        : { publicKey, fingerprint, trusted: status === 'trusted' };
    });
  const ownEntries = listOwnSigners(models, domainKeysAddress(domain)).map(({ publicKey, fingerprint }) => {
    return { publicKey, fingerprint, trusted: true, gatewayOf: domain };
  });
  return [...partnerEntries, ...ownEntries];
}
