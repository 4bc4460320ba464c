/** The CA certificates that paths are built from: the trust anchors, the intermediate CAs, and those that were rejected. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { findOtherEncodings } from './other-encodings.ts';
import { createPublicTrust, type PublicTrust } from './public-trust.ts';

export class CaPools {
  readonly #models: ReadModels;
  #anchors = new CertificatePool();
  /** Without the public roots, which are trusted only for mail. */
  #privateAnchors = this.#anchors;
  #timeStampAnchors = this.#anchors;
  #publicRoots: PublicTrust | undefined;
  /** Keyed by fingerprint, so that each is parsed only once. A company with many partners has thousands. */
  #partnerCas = new Map<string, X509Certificate>();
  #intermediates = new CertificatePool();
  #rejectedCas = this.#intermediates;

  /** It is empty until the first `reload`. */
  constructor(models: ReadModels) {
    this.#models = models;
  }

  /** The CAs that are trusted for mail. */
  get anchors(): CertificatePool {
    return this.#anchors;
  }

  /** The CAs that are trusted for time stamps, which do not include the public roots. */
  get timeStampAnchors(): CertificatePool {
    return this.#timeStampAnchors;
  }

  reload(): void {
    const models = this.#models;
    const readDer = (der: string): X509Certificate => readCertificate(fromBase64Url(der));
    const read = ({ facts }: { facts: { der: string } }): X509Certificate => readDer(facts.der);
    const ownCas = [...models.cas.listActive()].map(read);
    const roots = ownCas.filter(({ isSelfIssued }) => isSelfIssued);
    this.#privateAnchors = new CertificatePool([...[...models.cas.anchors()].map(read), ...roots]);
    this.#publicRoots = createPublicTrust(models);
    this.#anchors = new CertificatePool([...this.#privateAnchors.all(), ...this.#publicRoots.anchors]);
    const timeStampCas = models.timeStamps.servers.flatMap(({ trusted }) => trusted.map(readDer));
    this.#timeStampAnchors = new CertificatePool([...this.#privateAnchors.all(), ...timeStampCas]);
    const accepted = models.certificates.listCas().filter((item) => !isDistrustedOrRevoked(item));
    this.#rejectedCas = new CertificatePool(
      models.certificates.listCas().filter(isDistrustedOrRevoked).map(read),
    );
    const previous = this.#partnerCas;
    const readCached = (item: KnownCertificate) => previous.get(item.facts.sha256) ?? read(item);
    this.#partnerCas = new Map(accepted.map((item) => [item.facts.sha256, readCached(item)]));
    this.#intermediates = new CertificatePool([...ownCas, ...this.#partnerCas.values()]);
  }

  /** The candidate intermediate CAs. */
  buildIntermediatePool(others: readonly X509Certificate[]): CertificatePool {
    // A message cannot reintroduce a CA that an operator has distrusted or revoked.
    const accepted = others.filter((item) => !isDistrustedOrRevoked(findRecord(this.#models, item)));
    return accepted.length === 0
      ? this.#intermediates
      : new CertificatePool([...this.#intermediates.all(), ...accepted]);
  }

  /** Applies the present rules for public roots, except to a path that ends at a private anchor. */
  createPublicRootCheck(): PublicTrust['checkPath'] {
    const privateAnchors = this.#privateAnchors;
    const publicRoots = this.#publicRoots;
    return (path) => (privateAnchors.has(path.at(-1)!) ? null : (publicRoots?.checkPath(path) ?? null));
  }

  hasRejectedIssuer(certificate: X509Certificate): boolean {
    return this.#rejectedCas.findIssuers(certificate).some((issuer) => certificate.isSignedBy(issuer));
  }
}

/** A distrusted or revoked record of the same certificate in another encoding takes precedence. */
export const findRecord = (models: ReadModels, certificate: X509Certificate): KnownCertificate | null =>
  findOtherEncodings(models, certificate).find(isDistrustedOrRevoked) ??
  models.certificates.get(certificate.sha256);

export const isDistrustedOrRevoked = (record: KnownCertificate | null): boolean =>
  record?.trust === 'distrusted' || record?.status === 'revoked';
