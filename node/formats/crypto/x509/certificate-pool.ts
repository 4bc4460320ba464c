/**
 * Certificates by subject, for path building: trust anchors, and CA certificates from imports and messages.
 */
import type { X509Certificate } from './certificate.ts';

export class CertificatePool {
  readonly #bySubject = new Map<string, X509Certificate[]>();
  readonly #known = new Set<string>();

  constructor(certificates: Iterable<X509Certificate> = []) {
    for (const certificate of certificates) this.add(certificate);
  }

  add(certificate: X509Certificate): void {
    if (this.#known.has(certificate.sha256)) return;
    this.#known.add(certificate.sha256);
    const { key } = certificate.subject;
    const sameSubject = this.#bySubject.get(key);
    if (sameSubject) sameSubject.push(certificate);
    else this.#bySubject.set(key, [certificate]);
  }

  has(certificate: X509Certificate): boolean {
    return this.#known.has(certificate.sha256);
  }

  *all(): Iterable<X509Certificate> {
    for (const sameSubject of this.#bySubject.values()) yield* sameSubject;
  }

  named(subjectKey: string): readonly X509Certificate[] {
    return this.#bySubject.get(subjectKey) ?? [];
  }

  /** All that may have issued this certificate, by name and key identifier. */
  issuersOf({ issuer, extensions }: X509Certificate): readonly X509Certificate[] {
    const candidates = this.#bySubject.get(issuer.key) ?? [];
    const expected = extensions.authorityKeyId;
    if (!expected) return candidates;
    return candidates.filter((candidate) => {
      const subjectKeyId = candidate.extensions.subjectKeyId;
      return !subjectKeyId || Buffer.compare(subjectKeyId, expected) === 0;
    });
  }
}
