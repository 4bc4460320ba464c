/** An operator's word on a certificate. */
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { anchorStream, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { KnownCertificate } from '#projections/certificates.ts';

/** An authority becomes (or ceases to be) a trust anchor; a leaf is trusted by an operator's word. */
export async function trustCertificate(
  deps: ServiceDeps,
  known: KnownCertificate,
  trust: 'trusted' | 'distrusted',
  by: Actor,
): Promise<void> {
  const { facts } = known;
  if (facts.usages.includes('ca')) {
    const stream = anchorStream(facts.sha256);
    const command =
      trust === 'trusted'
        ? {
            type: 'AddTrustAnchor' as const,
            sha256: facts.sha256,
            der: facts.der,
            subject: facts.subject,
            notAfter: facts.notAfter,
            isCa: true,
            at: by.atMs,
          }
        : { type: 'RemoveTrustAnchor' as const, at: by.atMs };
    if (trust === 'trusted' || deps.models.authorities.anchor(facts.sha256)) {
      await perform(deps, trustAnchorDecider, stream, command, {
        ...by,
        requestId: `${by.requestId}|anchor`,
      });
    }
  }
  const type = trust === 'trusted' ? ('TrustCertificate' as const) : ('DistrustCertificate' as const);
  await perform(deps, certificateDecider, certificateStream(facts.sha256), { type, at: by.atMs }, by);
}
