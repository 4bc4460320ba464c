/**
 * The CAs in the log: our own with their revocations, and third-party CA certificates.
 *
 * Nothing else from the log is kept. A company with 100,000 external users has only a few hundred CAs.
 */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  type Certificate,
  type CertificateEvent,
  certificateDecider,
  type RevocationReason,
} from '#domain/pki/certificates/certificate.ts';
import { crlEntries } from '#domain/pki/certificates/certificate-authority.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { checkCrlStatus, toVerifiedCrl, type VerifiedCrl } from '#node/formats/crypto/x509/crl-verdict.ts';
import { type CertificateId, createCertificateId } from '#node/formats/crypto/x509/ocsp-request.ts';
import { latestCrl } from '#node/pki/ca/own-ca.ts';
import { CaProjection } from '#projections/authorities.ts';
import { type RecordedEvent, streamId } from '#projections/recorded-event.ts';
import type { CertificateStatus } from './port.ts';

interface OwnCaState {
  readonly crl: VerifiedCrl | null;
  /** Keyed by serial. May be newer than the CRL, which is issued afterwards. */
  readonly revoked: ReadonlyMap<string, { readonly atMs: number; readonly reason: RevocationReason }>;
}

export class KnownCas {
  readonly #cas = new CaProjection();
  /** Third-party CA certificates by fingerprint. */
  readonly #thirdParty = new Map<string, Certificate>();
  #ownCas: ReadonlyMap<string, OwnCaState> | null = null;
  #pool: CertificatePool | null = null;
  /** CAs by their OCSP name and key hashes, built on first use of each hash algorithm. */
  readonly #byOcspId = new Map<string, Map<string, X509Certificate>>();

  /** Returns true if the event changed anything. */
  apply(event: RecordedEvent): boolean {
    const before = this.#cas.revision;
    this.#cas.apply(event);
    const isChanged = this.#cas.revision !== before || this.#applyToThirdParty(event);
    if (isChanged) {
      this.#ownCas = this.#pool = null;
      this.#byOcspId.clear();
    }
    return isChanged;
  }

  #applyToThirdParty(event: RecordedEvent): boolean {
    const sha256 = streamId(event, 'certificate');
    if (sha256 === null) return false;
    const before = this.#thirdParty.get(sha256);
    if (!before && event.kind !== 'CertificateImported') return false;
    const change = decodeEvent<CertificateEvent>(certificateDecider, event);
    if (change.type === 'CertificateImported' && !change.usages.includes('ca')) return false;
    this.#thirdParty.set(
      sha256,
      certificateDecider.evolve(before ?? certificateDecider.initialState, change),
    );
    return true;
  }

  /** Returns null unless one of our CAs issued the certificate. */
  getStatus(certificate: X509Certificate, issuer: X509Certificate, nowMs: number): CertificateStatus | null {
    this.#ownCas ??= this.#readOwnCas();
    const own = this.#ownCas.get(issuer.publicKeySha256);
    if (!own) return null;
    const revoked = own.revoked.get(certificate.serial);
    if (revoked) return { kind: 'revoked', ...revoked };
    const result = checkCrlStatus(own.crl ? [own.crl] : [], certificate, nowMs);
    if (result.kind !== 'unknown') return result;
    return { kind: 'unknown', why: 'the internal CA has no current CRL', noSource: false };
  }

  /** The possible CRL signers: trust anchors, our own CAs, and third-party CAs that are not distrusted. */
  get pool(): CertificatePool {
    if (this.#pool) return this.#pool;
    const pool = new CertificatePool();
    const add = (der: string): void => pool.add(readCertificate(fromBase64Url(der)));
    for (const { facts } of this.#cas.anchors()) add(facts.der);
    for (const { facts } of this.#cas.listActive()) add(facts.der);
    for (const item of this.#thirdParty.values()) {
      if (item.status === 'known' && item.trust !== 'distrusted') add(item.facts.der);
    }
    this.#pool = pool;
    return pool;
  }

  /** The CA that an OCSP request names, or null if it is unknown. */
  findIssuer(id: CertificateId): { readonly certificate: X509Certificate; readonly isOwn: boolean } | null {
    const ocspKey = ({ issuerName, issuerKey }: CertificateId): string =>
      Buffer.concat([issuerName, issuerKey]).toString('latin1');
    let byOcspId = this.#byOcspId.get(id.hash);
    if (!byOcspId) {
      // As the issuer of its certificates, a CA is named by its subject.
      const caOcspKey = (item: X509Certificate): string =>
        ocspKey(
          createCertificateId({ issuer: item.subject, serialOctets: item.serialOctets }, item, id.hash),
        );
      byOcspId = new Map([...this.pool.all()].map((item) => [caOcspKey(item), item]));
      this.#byOcspId.set(id.hash, byOcspId);
    }
    const certificate = byOcspId.get(ocspKey(id));
    this.#ownCas ??= this.#readOwnCas();
    return certificate ? { certificate, isOwn: this.#ownCas.has(certificate.publicKeySha256) } : null;
  }

  #readOwnCas(): ReadonlyMap<string, OwnCaState> {
    const own = new Map<string, OwnCaState>();
    for (const ca of this.#cas.listActive()) {
      const certificate = readCertificate(fromBase64Url(ca.facts.der));
      const octets = latestCrl(ca);
      const crl = octets && toVerifiedCrl(readCrl(octets), certificate);
      const entries = crlEntries(ca, 0).map(
        ({ serial, revokedAt, reason }) => [serial, { atMs: revokedAt, reason }] as const,
      );
      own.set(certificate.publicKeySha256, { crl, revoked: new Map(entries) });
    }
    return own;
  }
}
