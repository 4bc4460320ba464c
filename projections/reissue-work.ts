/** Derives the remaining work of a bulk reissue from the certificates: users to reissue for, and old certificates to revoke. */

import type { Instant } from '#domain/kernel/decider.ts';
import type { ReissueScope } from '#domain/pki/certificates/reissue.ts';
import type { KnownCertificate } from './certificates.ts';
import type { EnrolledPerson } from './people.ts';
import type { ReadModels } from './read-models.ts';

type Models = Pick<ReadModels, 'people' | 'certificates' | 'externalIssuing'>;
/** When a certificate was issued. */
export type IssuedAt = (facts: KnownCertificate['facts']) => Instant;

/** The enrolled users in scope whose current certificate was issued before `before`. */
export function* peopleToReissue(
  { people, certificates, externalIssuing }: Models,
  scope: ReissueScope,
  before: Instant,
  issuedAt: IssuedAt,
): Generator<EnrolledPerson> {
  for (const person of people.people()) {
    if (scope.kind === 'domain' && !isInDomain(scope.domain, person.address)) continue;
    const current = [person.smime?.signature, person.smime?.encryption].flatMap((item) =>
      item ? (certificates.get(item.certificate) ?? []) : [],
    );
    if (scope.kind === 'authority' && !current.some((item) => item.authorityId === scope.authorityId))
      continue;
    // External CAs backdate their certificates, so these count from their arrival.
    const ordered = externalIssuing.heldBy(person.address);
    const isOld = ({ facts }: KnownCertificate): boolean =>
      (ordered.find(({ sha256 }) => sha256 === facts.sha256)?.at ?? issuedAt(facts)) < before;
    if (current.some(isOld)) yield person;
  }
}

/** The valid certificates from our own CAs, for users in scope, that were issued before `before`. */
export function* certificatesToRevoke(
  { certificates }: Models,
  scope: ReissueScope,
  before: Instant,
  at: Instant,
  issuedAt: IssuedAt,
): Generator<KnownCertificate> {
  for (const item of certificates.all()) {
    const { authorityId, status, facts } = item;
    if (authorityId === null || status !== 'known' || facts.notAfter < at) continue;
    if (facts.addresses.length === 0 || issuedAt(facts) >= before) continue;
    if (scope.kind === 'authority' && authorityId !== scope.authorityId) continue;
    if (scope.kind === 'domain' && !facts.addresses.some((address) => isInDomain(scope.domain, address)))
      continue;
    yield item;
  }
}

/** The same for external CAs that revoke automatically. A certificate without a successor is left out. */
export function* orderedToRevoke(
  { certificates, externalIssuing }: Models,
  scope: ReissueScope,
  before: Instant,
  at: Instant,
): Generator<KnownCertificate> {
  if (scope.kind === 'authority') return;
  for (const { sha256, address, autoRevoke, notAfter, at: arrivedAt } of externalIssuing.ordered()) {
    if (!autoRevoke || arrivedAt >= before || notAfter < at) continue;
    if (scope.kind === 'domain' && !isInDomain(scope.domain, address)) continue;
    const known = certificates.get(sha256);
    if (known?.status === 'known' && (externalIssuing.latestOf(address)?.at ?? 0) >= before) yield known;
  }
}

const isInDomain = (domain: string, address: string): boolean => address.toLowerCase().endsWith(`@${domain}`);
