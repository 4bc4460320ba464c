/** Counts the external users' certificates that a new list of public roots leaves without a trusted root. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  diffRootList,
  type PublicRoots,
  publicRootsDecider,
  type RootList,
} from '#domain/pki/certificates/public-roots.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { getKnownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import { publicTrustStatus } from '#node/pki/validation/public-trust.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Must be called before the list is applied. */
export function countLosingTrust(models: ReadModels, list: RootList, atMs: number): number {
  const before = models.publicRoots.store;
  const changes = diffRootList(before, list);
  if (changes.removed.length === 0) return 0;
  const { origin } = list;
  const after = publicRootsDecider.evolve(before, {
    type: 'PublicRootsUpdated',
    origin,
    ...changes,
    at: atMs,
  });
  return countDifference(models, before, after, atMs);
}

/** Counts the certificates that are still untrusted because of removals after `since`. */
export function countLostTrust(models: ReadModels, since: number, atMs: number): number {
  const { store } = models.publicRoots;
  const removed = store.removed.filter(({ removedAt }) => removedAt > since);
  if (removed.length === 0) return 0;
  return countDifference(models, { ...store, roots: [...store.roots, ...removed] }, store, atMs);
}

/** Checks only one certificate per issuer, and does not check revocation. */
function countDifference(models: ReadModels, before: PublicRoots, after: PublicRoots, atMs: number): number {
  const { certificates, cas } = models;

  function losesTrust({ facts }: KnownCertificate): boolean {
    const leaf = readCertificateCached(fromBase64Url(facts.der));
    const chain = [leaf, ...getKnownIssuerChain(models, leaf)];
    if (chain.some(({ sha256 }) => cas.findAnchor(sha256)?.status === 'trusted')) return false;
    const isTrustedIn = (store: PublicRoots): boolean =>
      publicTrustStatus({ certificates, publicRoots: { store } }, chain) === 'trusted';
    return isTrustedIn(before) && !isTrustedIn(after);
  }

  const byIssuer = new Map<string, boolean>();
  let count = 0;
  for (const certificate of certificates.all()) {
    if (!dependsOnRoot(certificate, atMs)) continue;
    const isAffected = byIssuer.get(certificate.facts.issuer) ?? losesTrust(certificate);
    byIssuer.set(certificate.facts.issuer, isAffected);
    if (isAffected) count += 1;
  }
  return count;
}

const dependsOnRoot = ({ facts, status, trust, origin }: KnownCertificate, atMs: number): boolean =>
  status === 'known' &&
  trust === 'by-path' &&
  !['own-ca', 'first-use', 'directory'].includes(origin) &&
  !facts.keyId &&
  !facts.usages.includes('ca') &&
  facts.notAfter > atMs;
