/** Derives the remaining work of a bulk reissue from the certificates: users to reissue for, and old certificates to revoke. */

import type { Instant } from '#domain/kernel/decider.ts';
import type { ReissueScope } from '#domain/pki/certificates/reissue.ts';
import type { SmimeKeys } from '#domain/users/user.ts';
import type { KnownCertificate } from './certificates.ts';
import type { ReadModels } from './read-models.ts';
import type { EnrolledUser } from './users.ts';

type Models = Pick<ReadModels, 'users' | 'certificates' | 'externalIssuing'>;
/** When a certificate was issued. */
export type IssuedAt = (facts: KnownCertificate['facts']) => Instant;

/** The enrolled users in scope with a certificate issued before `issuedBefore`: a recorded one, or one from `otherKeys`. */
export function* usersToReissue(
  { users, certificates, externalIssuing }: Models,
  scope: ReissueScope,
  issuedBefore: Instant,
  issuedAt: IssuedAt,
  otherKeys?: (address: string) => SmimeKeys | null,
): Generator<EnrolledUser> {
  for (const user of users.listEnrolledUsers()) {
    if (scope.kind === 'domain' && !isInDomain(scope.domain, user.address)) continue;
    const current = [user.smime, otherKeys?.(user.address)]
      .flatMap((keys) => (keys ? [keys.signature, keys.encryption] : []))
      .flatMap(({ certificate }) => certificates.get(certificate) ?? []);
    if (scope.kind === 'authority' && !current.some(({ authorityId }) => authorityId === scope.authorityId))
      continue;
    // External CAs backdate their certificates, so these count from their arrival.
    const ordered = externalIssuing.listByHolder(user.address);
    const predatesCutoff = ({ facts }: KnownCertificate): boolean =>
      (ordered.find(({ sha256 }) => sha256 === facts.sha256)?.at ?? issuedAt(facts)) < issuedBefore;
    if (current.some(predatesCutoff)) yield user;
  }
}

/** The valid certificates from our own CAs, for users in scope, that were issued before `issuedBefore`. */
export function* certificatesToRevoke(
  { certificates }: Models,
  scope: ReissueScope,
  issuedBefore: Instant,
  at: Instant,
  issuedAt: IssuedAt,
): Generator<KnownCertificate> {
  for (const certificate of certificates.all()) {
    const { authorityId, status, facts } = certificate;
    if (authorityId === null || status !== 'known' || facts.notAfter < at) continue;
    if (facts.addresses.length === 0 || issuedAt(facts) >= issuedBefore) continue;
    if (scope.kind === 'authority' && authorityId !== scope.authorityId) continue;
    if (scope.kind === 'domain' && !facts.addresses.some((address) => isInDomain(scope.domain, address)))
      continue;
    yield certificate;
  }
}

/** The same for external CAs that revoke automatically. A certificate without a successor is left out. */
export function* orderedCertificatesToRevoke(
  { certificates, externalIssuing }: Models,
  scope: ReissueScope,
  issuedBefore: Instant,
  at: Instant,
): Generator<KnownCertificate> {
  if (scope.kind === 'authority') return;
  for (const ordered of externalIssuing.listOrderedCertificates()) {
    const { sha256, address, autoRevoke, notAfter, at: arrivedAt } = ordered;
    if (!autoRevoke || arrivedAt >= issuedBefore || notAfter < at) continue;
    if (scope.kind === 'domain' && !isInDomain(scope.domain, address)) continue;
    const certificate = certificates.get(sha256);
    if (
      certificate?.status === 'known' &&
      (externalIssuing.findLatestCertificate(address)?.at ?? 0) >= issuedBefore
    )
      yield certificate;
  }
}

const isInDomain = (domain: string, address: string): boolean => address.toLowerCase().endsWith(`@${domain}`);
