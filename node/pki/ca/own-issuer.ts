/** Finds the intermediate CA of ours that issued a certificate, whose revocation ends the certificate's use as well. */
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';

type Models = Pick<ReadModels, 'cas' | 'certificates'>;
type Issued = Pick<KnownCertificate, 'authorityId'>;

/** The CA's own certificate. Null for a certificate from our root or from an external CA. */
export function findOwnIssuer(
  { cas, certificates }: Models,
  { authorityId }: Issued,
): KnownCertificate | null {
  if (authorityId === null) return null;
  for (const { facts } of cas.listActive())
    if (facts.authorityId === authorityId) return certificates.get(facts.sha256);
  return null;
}

export const hasRevokedIssuer = (models: Models, certificate: Issued): boolean =>
  findOwnIssuer(models, certificate)?.status === 'revoked';
