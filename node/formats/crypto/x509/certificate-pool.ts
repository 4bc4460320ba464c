/**
 * Certificates by subject, for path building: trust anchors, and CA certificates from imports and messages.
 */
import type { X509Certificate } from './certificate.ts';

export class CertificatePool {
  readonly #bySubject = new Map<string, X509Certificate[]>();
  readonly #fingerprints = new Set<string>();

  constructor(certificates: Iterable<X509Certificate> = []) {
    for (const certificate of certificates) this.add(certificate);
  }

  add(certificate: X509Certificate): void {
    if (this.#fingerprints.has(certificate.sha256)) return;
    this.#fingerprints.add(certificate.sha256);
    const { key } = certificate.subject;
    const sameSubject = this.#bySubject.get(key);
    if (sameSubject) sameSubject.push(certificate);
    else this.#bySubject.set(key, [certificate]);
  }

  has(certificate: X509Certificate): boolean {
    return this.#fingerprints.has(certificate.sha256);
  }

  *all(): Iterable<X509Certificate> {
    for (const sameSubject of this.#bySubject.values()) yield* sameSubject;
  }

  findBySubject(subjectKey: string): readonly X509Certificate[] {
    return this.#bySubject.get(subjectKey) ?? [];
  }

  /** The candidate issuers of this certificate, by name and key identifier. */
  findIssuers({ issuer, extensions }: X509Certificate): readonly X509Certificate[] {
    const candidates = this.#bySubject.get(issuer.key) ?? [];
    const expected = extensions.authorityKeyId;
    if (!expected) return candidates;
    return candidates.filter((candidate) => {
      const subjectKeyId = candidate.extensions.subjectKeyId;
      return !subjectKeyId || Buffer.compare(subjectKeyId, expected) === 0;
    });
  }
}
