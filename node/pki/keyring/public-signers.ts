/** Whether a user's S/MIME signature would be trusted by any external mail client. */

import { type ExternalIssuer, findIssuerForAddress } from '#domain/pki/certificates/external-issuers.ts';
import type { PublicSigners } from '#domain/policy/facts.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { publicTrustStatus } from '#node/pki/validation/public-trust.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { getKnownIssuerChain } from './issuer-chain.ts';
import { findExistingSigningKeys } from './signing-keys.ts';

/** EST and SCEP usually lead to an organisation's own CA. */
export const PUBLIC_PROTOCOLS: readonly ExternalIssuer['protocol'][] = ['acme', 'swisssign', 'digicert'];

/** `waitsForCertificate`: the message would be deferred until the user's certificate from an external CA has arrived. */
export function listPublicSigners(
  models: ReadModels,
  address: string,
  nowMs: number,
  waitsForCertificate = false,
): PublicSigners {
  const isPublic = (signAs?: 'domain'): boolean => {
    const { smime } = findExistingSigningKeys(models, { address, method: 'smime', signAs }, nowMs);
    if (!smime) return false;
    const certificate = readCertificateCached(smime.certificate);
    return (
      publicTrustStatus(models, [certificate, ...getKnownIssuerChain(models, certificate)]) === 'trusted'
    );
  };
  const issuer = findIssuerForAddress(models.externalIssuing.issuers, address);
  const user = models.users.findEnrolled(address);
  // The first signed message orders the certificate, for some issuers only if the user is known.
  const wouldOrder = !user?.smime && (user !== null || issuer?.orderFor === undefined);
  const isExpected =
    issuer !== null && PUBLIC_PROTOCOLS.includes(issuer.protocol) && (wouldOrder || waitsForCertificate);
  const author = isExpected || isPublic();
  const domain = isPublic('domain');
  const isTrusted = { author, domain, 'domain-if-needed': user?.smime ? author : domain };
  return (['author', 'domain', 'domain-if-needed'] as const).filter((mode) => isTrusted[mode]);
}
