/**
 * Completes a path whose issuers are neither in the message nor known here, by following caIssuers URLs until an anchor
 * is reached or there are no more.
 */
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { findPath, type PathRequest } from '#node/formats/crypto/x509/path-builder.ts';
import type { PathFault } from '#node/formats/crypto/x509/path-validation.ts';

const FETCHED_MAX = 4; // Per path. Each fetch may cost a full timeout.

/** Fetches the issuers of one certificate. A failure affects the verdict only if `isRequired` is set. */
type FetchIssuers = (
  certificate: X509Certificate,
  isRequired: boolean,
) => Promise<readonly X509Certificate[]>;

/** Returns the issuers fetched, if any. */
export async function fetchMissingIssuers(
  leaf: X509Certificate,
  request: PathRequest,
  fetchIssuers: FetchIssuers,
): Promise<readonly X509Certificate[]> {
  const found: X509Certificate[] = [];
  for (let fetched = 0; fetched < FETCHED_MAX; fetched++) {
    const intermediates = new CertificatePool([...request.intermediates.all(), ...found]);
    const result = findPath(leaf, { ...request, intermediates });
    if (result.ok) return found;
    const chain = buildIssuerChain(leaf, intermediates);
    const top = chain.at(-1)!;
    if (result.problem !== 'no-path' || top.isSelfIssued) {
      const replacements = await fetchReplacements(
        chain,
        result,
        { ...request, intermediates },
        fetchIssuers,
      );
      return [...found, ...replacements];
    }
    if (top.extensions.issuerUrls.length === 0) return found;
    const issuers = await fetchIssuers(top, true);
    if (!issuers.some((issuer) => top.isSignedBy(issuer))) return found;
    found.push(...issuers);
  }
  return found;
}

/**
 * Fetches a replacement for a CA certificate at which the path fails: the renewal of an outdated one, or the cross-certificate
 * of a new root. Senders include whatever their key file had. Returns nothing unless that makes the path valid.
 */
async function fetchReplacements(
  chain: readonly X509Certificate[],
  fault: PathFault,
  request: PathRequest,
  fetchIssuers: FetchIssuers,
): Promise<readonly X509Certificate[]> {
  const leaf = chain[0]!;
  const isNewRoot = fault.problem === 'no-path' && chain.length > 2; // A public root issues no user certificates.
  const isOutdated = ['expired', 'weak-algorithm'].includes(fault.problem) && fault.certificate !== leaf;
  if (!isNewRoot && !isOutdated) return [];
  const { subject } = isNewRoot ? chain.at(-1)! : fault.certificate;
  const issued = chain.find(({ issuer }) => issuer.key === subject.key);
  if (!issued?.extensions.issuerUrls.length) return [];
  const found = await fetchIssuers(issued, false);
  const intermediates = new CertificatePool([...request.intermediates.all(), ...found]);
  return found.length > 0 && findPath(leaf, { ...request, intermediates }).ok ? found : [];
}

const SIGNATURES_MAX = 64; // As in path building: a message may carry a hundred CAs with the same name.

/** The leaf and the issuers above it, as far as SIGNATURES_MAX signature checks reach. */
export function buildIssuerChain(leaf: X509Certificate, intermediates: CertificatePool): X509Certificate[] {
  const chain = [leaf];
  let signaturesLeft = SIGNATURES_MAX;
  for (;;) {
    const last = chain.at(-1) as X509Certificate;
    const next = intermediates
      .findIssuers(last)
      .find((issuer) => !chain.includes(issuer) && signaturesLeft-- > 0 && last.isSignedBy(issuer));
    if (!next) return chain;
    chain.push(next);
  }
}
