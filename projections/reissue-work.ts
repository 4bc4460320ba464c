/** Derives the remaining work of a bulk reissue from the certificates: users to reissue for, and old certificates to revoke. */

import type { Instant } from '#domain/kernel/decider.ts';
import type { ReissueScope } from '#domain/pki/certificates/reissue.ts';
import type { KnownCertificate } from './certificates.ts';
import type { EnrolledPerson } from './people.ts';
import type { ReadModels } from './read-models.ts';

type Models = Pick<ReadModels, 'people' | 'certificates'>;
/** When a certificate was issued. */
export type IssuedAt = (facts: KnownCertificate['facts']) => Instant;

/** The enrolled users in scope whose current certificate was issued before `before`. */
export function* peopleToReissue(
  { people, certificates }: Models,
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
    if (current.some(({ facts }) => issuedAt(facts) < before)) yield person;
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

const isInDomain = (domain: string, address: string): boolean => address.toLowerCase().endsWith(`@${domain}`);
