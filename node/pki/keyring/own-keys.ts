/**
 * Our users' keys, as a mail worker needs them to decrypt, sign and verify.
 *
 * `models.keyAssignments` holds the keys that operators assigned to addresses and domains.
 */

import { getDomain } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { findAssignedKeys, listCertifiedKeys } from '#node/pki/ca/certified-keys.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { getKnownIssuerChain } from './issuer-chain.ts';

/** One of our certificates and its key. */
export interface OwnCertificate {
  readonly keyId: string;
  readonly certificate: Uint8Array;
  /** Its issuers and those of `encryptionCertificate`, excluding roots. */
  readonly chain: readonly Uint8Array[];
  /** The certificate for encrypting replies, if that is a different one (key separation). */
  readonly encryptionCertificate: Uint8Array | null;
}

export interface OwnOpenPgpKey {
  readonly keyId: string;
  readonly publicKey: Uint8Array;
  readonly fingerprint: string;
}

/**
 * Every certificate with which this address can decrypt: its own, including old ones; those that an operator assigned
 * to it, since partners keep using a renamed user's old certificate; and those of its mail domain.
 */
export function listDecryptionCertificates(
  models: ReadModels,
  address: string,
  { withDomain = true } = {},
): OwnCertificate[] {
  const assigned = listAssignedFingerprints(models, address, 'smime', withDomain).flatMap((sha256) =>
    findAssignedKeys(models, sha256, getDomain(address)),
  );
  const owners = withDomain ? [...new Set([address, domainKeysOwner(address)])] : [address];
  const all = [...owners.flatMap((owner) => listCertifiedKeys(models, owner)), ...assigned];
  const unique = new Map(all.map((item) => [item.certificate.facts.sha256, item]));
  return [...unique.values()].map(({ certificate, key }) =>
    toOwnCertificate(models, certificate, key.facts.keyId),
  );
}

const domainKeysOwner = (address: string): string => domainKeysAddress(getDomain(address));

/** Fingerprints of the keys that operators assigned to the address or its domain. */
function listAssignedFingerprints(
  { keyAssignments }: ReadModels,
  address: string,
  technology: 'smime' | 'openpgp',
  withDomain: boolean,
): string[] {
  const prefix = `${technology}/`;
  return keyAssignments
    .listAssignedKeys(address, withDomain)
    .flatMap(({ key }) => (key.startsWith(prefix) ? [key.slice(prefix.length)] : []));
}

export function toOwnCertificate(
  models: ReadModels,
  { facts }: KnownCertificate,
  keyId: string,
): OwnCertificate {
  const certificate = fromBase64Url(facts.der);
  // The intermediate CAs, which the recipient needs.
  const intermediates = getKnownIssuerChain(models, readCertificateCached(certificate)).filter(
    (item) => !item.isSelfIssued,
  );
  return { keyId, certificate, chain: intermediates.map(({ der }) => der), encryptionCertificate: null };
}

/** The keys of the address and its domain, and those that an operator assigned to it. */
export function listDecryptionOpenPgpKeys(
  models: ReadModels,
  address: string,
  { withDomain = true } = {},
): OwnOpenPgpKey[] {
  const assigned = listAssignedFingerprints(models, address, 'openpgp', withDomain).flatMap(
    (fingerprint) => models.ownKeys.findByFingerprint(fingerprint) ?? [],
  );
  const owners = withDomain ? [...new Set([address, domainKeysOwner(address)])] : [address];
  const all = [
    ...owners.flatMap((owner) => listOwnOpenPgpKeys(models, owner)),
    ...assigned.map(toOwnOpenPgpKey),
  ];
  return [...new Map(all.map((key) => [key.keyId, key])).values()];
}

export function listOwnOpenPgpKeys(models: ReadModels, address: string): OwnOpenPgpKey[] {
  return models.ownKeys
    .listByAddress(address)
    .filter((key) => key.facts.technology === 'openpgp')
    .map(toOwnOpenPgpKey);
}

export const toOwnOpenPgpKey = ({ facts }: OwnKey): OwnOpenPgpKey => ({
  keyId: facts.keyId,
  publicKey: fromBase64Url(facts.publicKey),
  fingerprint: facts.fingerprint ?? '',
});
