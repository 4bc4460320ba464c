/**
 * Completes a path whose issuers are neither in the message nor known here, by following caIssuers URLs until an anchor
 * is reached or there are no more.
 */
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { findPath, type PathRequest } from '#node/formats/crypto/x509/path-builder.ts';

const FETCHED_MAX = 4; // Per path. Each fetch may cost a full timeout.

/** Returns the issuers fetched, if any. `fetchIssuers` fetches those of one certificate. */
export async function missingIssuers(
  leaf: X509Certificate,
  request: PathRequest,
  fetchIssuers: (certificate: X509Certificate) => Promise<readonly X509Certificate[]>,
): Promise<readonly X509Certificate[]> {
  const found: X509Certificate[] = [];
  for (let fetched = 0; fetched < FETCHED_MAX; fetched++) {
    const intermediates = new CertificatePool([...request.intermediates.all(), ...found]);
    const result = findPath(leaf, { ...request, intermediates });
    if (result.ok || result.problem !== 'no-path') return found;
    const top = chainOf(leaf, intermediates).at(-1)!;
    if (top.isSelfIssued || top.extensions.issuerUrls.length === 0) return found;
    const issuers = await fetchIssuers(top);
    if (!issuers.some((item) => top.isSignedBy(item))) return found;
    found.push(...issuers);
  }
  return found;
}

const SIGNATURES_MAX = 64; // As in path building: a message may carry a hundred CAs with the same name.

/** The leaf and the issuers above it, as far as SIGNATURES_MAX signature checks reach. */
export function chainOf(leaf: X509Certificate, intermediates: CertificatePool): X509Certificate[] {
  const chain = [leaf];
  let signaturesLeft = SIGNATURES_MAX;
  for (;;) {
    const last = chain.at(-1) as X509Certificate;
    const next = intermediates
      .issuersOf(last)
      .find((item) => !chain.includes(item) && signaturesLeft-- > 0 && last.isSignedBy(item));
    if (!next) return chain;
    chain.push(next);
  }
}
