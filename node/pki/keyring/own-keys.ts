/**
 * Our users' keys, as a mail worker needs them to decrypt, sign and verify.
 *
 * `models.reach` holds the keys that operators assigned to addresses and domains.
 */

import { domainOf } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { cachedCertificate } from '#node/formats/crypto/x509/certificate-cache.ts';
import { certifiedKeys, keysOfAssigned } from '#node/pki/ca/certified-keys.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { knownIssuerChain } from './issuer-chain.ts';

/** One of our certificates and its key. */
export interface OwnCertificate {
  readonly keyId: string;
  readonly certificate: Uint8Array;
  /** Its issuers, excluding the root. */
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
export function decryptCertificates(
  models: ReadModels,
  address: string,
  withDomain = true,
): OwnCertificate[] {
  const assigned = assignedKeys(models, address, 'smime', withDomain).flatMap((sha256) =>
    keysOfAssigned(models, sha256, domainOf(address)),
  );
  const names = withDomain ? [...new Set([address, domainKeysOf(address)])] : [address];
  const all = [...names.flatMap((name) => certifiedKeys(models, name)), ...assigned];
  const unique = new Map(all.map((item) => [item.certificate.facts.sha256, item]));
  return [...unique.values()].map(({ certificate, key }) =>
    ownCertificate(models, certificate, key.facts.keyId),
  );
}

const domainKeysOf = (address: string): string => domainKeysAddress(domainOf(address));

/** Fingerprints of what operators assigned to the address or its domain. */
function assignedKeys(
  { reach }: ReadModels,
  address: string,
  technology: 'smime' | 'openpgp',
  withDomain: boolean,
): string[] {
  const prefix = `${technology}/`;
  return reach
    .keysFor(address, withDomain)
    .flatMap(({ key }) => (key.startsWith(prefix) ? [key.slice(prefix.length)] : []));
}

export function ownCertificate(
  models: ReadModels,
  { facts }: KnownCertificate,
  keyId: string,
): OwnCertificate {
  const certificate = fromBase64Url(facts.der);
  // The intermediate CAs, which the recipient needs.
  const intermediates = knownIssuerChain(models, cachedCertificate(certificate)).filter(
    (item) => !item.isSelfIssued,
  );
  return { keyId, certificate, chain: intermediates.map(({ der }) => der), encryptionCertificate: null };
}

/** The keys of the address and its domain, and those that an operator assigned to it. */
export function decryptOpenPgpKeys(models: ReadModels, address: string, withDomain = true): OwnOpenPgpKey[] {
  const assigned = assignedKeys(models, address, 'openpgp', withDomain).flatMap(
    (fingerprint) => models.ownKeys.ofFingerprint(fingerprint) ?? [],
  );
  const names = withDomain ? [...new Set([address, domainKeysOf(address)])] : [address];
  const all = [...names.flatMap((name) => ownOpenPgpKeys(models, name)), ...assigned.map(asOpenPgp)];
  return [...new Map(all.map((key) => [key.keyId, key])).values()];
}

export function ownOpenPgpKeys(models: ReadModels, address: string): OwnOpenPgpKey[] {
  return models.ownKeys
    .ofAddress(address)
    .filter((key) => key.facts.technology === 'openpgp')
    .map(asOpenPgp);
}

export const asOpenPgp = ({ facts }: OwnKey): OwnOpenPgpKey => ({
  keyId: facts.keyId,
  publicKey: fromBase64Url(facts.publicKey),
  fingerprint: facts.fingerprint ?? '',
});
