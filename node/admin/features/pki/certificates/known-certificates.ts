/**
 * All certificates that the admin server shows: those in certificate streams, and those of our own CAs, which are in
 * the CA streams.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { getKnownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import { publicTrustStatus } from '#node/pki/validation/public-trust.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The fingerprint in `smime/<sha256 hex>` or `openpgp/<fingerprint hex>`. */
export const fingerprintFromId = (id: string): string => id.slice(id.indexOf('/') + 1);

export function listOwnCas(models: ReadModels): KnownCertificate[] {
  const rootAuthorities = [...models.cas.listActive()].filter(
    ({ facts }) => !models.certificates.get(facts.sha256), // An issuing CA has its own certificate stream.
  );
  return rootAuthorities.map(({ facts }) => ({
    status: 'known',
    facts: toCertificateDetails(readCertificate(fromBase64Url(facts.der)), facts.keyId),
    origin: 'own-ca',
    authorityId: facts.authorityId,
    trust: 'trusted',
    trustSince: 0,
    revocation: null,
    firstPosition: 0n,
    importedBy: 'system',
  }));
}

export function findCertificate(models: ReadModels, sha256: string): KnownCertificate | null {
  return (
    models.certificates.getWithContents(sha256) ??
    listOwnCas(models).find((authority) => authority.facts.sha256 === sha256) ??
    null
  );
}

/** Whether this CA or one above it is trusted, by an operator or as a public root. */
export function isTrustedCa(
  models: ReadModels,
  authority: Pick<KnownCertificate, 'status' | 'trust' | 'origin' | 'facts'>,
): boolean {
  const certificate = readCertificate(fromBase64Url(authority.facts.der));
  const issuers = getKnownIssuerChain(models, certificate);
  for (const link of [authority, ...issuers.map(({ sha256 }) => findCertificate(models, sha256))]) {
    if (link === null) return true; // A trust anchor without its own record.
    if (link.status === 'revoked' || link.trust === 'distrusted') return false;
    if (link.trust === 'trusted' || link.origin === 'own-ca') return true;
  }
  return publicTrustStatus(models, [certificate, ...issuers]) === 'trusted';
}
