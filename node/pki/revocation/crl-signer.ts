/** Verifies that a CRL was signed by the certificate's issuer, or by an unrevoked delegated signer (RFC 5280 §6.3.3 f). */

import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import type { Crl } from '#node/formats/crypto/x509/crl.ts';
import { checkCrlStatus, toVerifiedCrl, type VerifiedCrl } from '#node/formats/crypto/x509/crl-verdict.ts';
import { type CertificatePath, findPath } from '#node/formats/crypto/x509/path-builder.ts';
import type { CrlCache } from './crl-cache.ts';
import type { KnownCas } from './known-cas.ts';
import type { LocalCrls } from './local-crls.ts';

export interface CrlSignerPorts {
  readonly knownCas: Pick<KnownCas, 'getStatus' | 'pool'>;
  readonly local: LocalCrls;
  /** CRLs fetched from distribution points. */
  readonly crls: CrlCache;
  readonly nowMs: () => number;
}

export interface IssuerContext {
  readonly issuer: X509Certificate;
  /** The path's trust anchor. A CRL's signer must chain to it too. */
  readonly anchor: X509Certificate;
  readonly otherCertificates: readonly X509Certificate[];
}

/** Verifying a large CRL costs 40 ms per candidate key, and outsiders can send certificates with any name. */
const SIGNERS_MAX = 4;

/** Returns null unless the CRL was signed by an authorised signer. */
export function verifyCrl(
  ports: CrlSignerPorts,
  context: IssuerContext,
  url: string,
  crl: Crl,
): VerifiedCrl | null {
  const byIssuer = toVerifiedCrl(crl, context.issuer);
  if (byIssuer) return byIssuer;
  const path = findSignerPath(ports, context, crl);
  if (path === null || !isSignerUnrevoked(ports, path, url)) return null;
  return toVerifiedCrl(crl, context.issuer, { signer: path[0] as X509Certificate, url });
}

/** The CRL URLs for a delegated signer's path. Empty if the CA itself signed. */
export function signerCrlUrls(ports: CrlSignerPorts, context: IssuerContext, crl: Crl): readonly string[] {
  if (toVerifiedCrl(crl, context.issuer)) return [];
  const path = findSignerPath(ports, context, crl) ?? [];
  return path.slice(0, -1).flatMap(({ extensions }) => extensions.crlUrls);
}

function findSignerPath(
  { knownCas, nowMs }: CrlSignerPorts,
  { anchor, otherCertificates }: IssuerContext,
  crl: Crl,
): CertificatePath | null {
  const candidates = [
    ...knownCas.pool.findBySubject(crl.issuer.key),
    ...otherCertificates.filter(({ subject }) => subject.key === crl.issuer.key),
  ];
  const signer = candidates.slice(0, SIGNERS_MAX).find((candidate) => crl.isSignedBy(candidate));
  if (!signer) return null;
  const intermediates = new CertificatePool([...otherCertificates, ...knownCas.pool.all()]);
  const request = { usage: null, atMs: nowMs(), anchors: new CertificatePool([anchor]), intermediates };
  const found = findPath(signer, request);
  return found.ok ? found.path : null;
}

/**
 * Checks a signer's path against CRLs signed directly by its CAs. The CRL at `url` is excluded, since it cannot vouch
 * for its own signer.
 */
function isSignerUnrevoked(
  { knownCas, crls, local, nowMs }: CrlSignerPorts,
  path: CertificatePath,
  url: string,
): boolean {
  return path.slice(0, -1).every((certificate, index) => {
    const issuer = path[index + 1] as X509Certificate;
    const internalStatus = knownCas.getStatus(certificate, issuer, nowMs());
    if (internalStatus) return internalStatus.kind === 'good';
    const urls = certificate.extensions.crlUrls.filter((otherUrl) => otherUrl !== url);
    const found = [...crls.getCached(urls).map(({ crl }) => crl), ...local.findByIssuer(issuer.subject.key)];
    const verified = found.flatMap((crl) => toVerifiedCrl(crl, issuer) ?? []);
    const { kind } = checkCrlStatus(verified, certificate, nowMs());
    // A signer that names no other CRL is accepted.
    return kind === 'good' || (kind === 'unknown' && urls.length === 0);
  });
}
