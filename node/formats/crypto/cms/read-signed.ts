/**
 * Reads SignedData (RFC 5652 §5) as a stream and verifies its single signer.
 *
 * Only the structure and the signature are checked here; certificate trust and address matching happen elsewhere. Never
 * throws because of the message, but errors from the source or sink propagate.
 */
import { createHash, type Hash } from 'node:crypto';
import type { SignatureProblem } from '#domain/mail/structure/verdict.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { digestByOid } from './digest-algorithm.ts';
import { type CertificateIdentifier, matchesIdentifier } from './issuer-and-serial.ts';
import { type ParsedSignedData, parseSignedData, type SignedContent } from './parse-signed.ts';
import { type SignerReport, verifySigner } from './verify-signer.ts';

export interface SignedSource extends SignedContent {
  /** For signers that do not send their certificate. */
  readonly findCertificate?: (signerId: CertificateIdentifier) => Uint8Array | null;
  /** Replaces `readCertificate`, for callers that cache certificates. */
  readonly readCertificate?: (der: Uint8Array) => X509Certificate;
}

export interface SignedReport {
  /** False if the structure is malformed, in which case `onContent` received incomplete content. */
  readonly complete: boolean;
  /** Null if there is one valid signature and all algorithms are acceptable. */
  readonly problem: SignatureProblem | null;
  /** `OID.data` for a MIME entity. */
  readonly contentType: string | null;
  /** Whether content is embedded. Empty content does not count, since NSS puts it into certificates-only messages. */
  readonly embedded: boolean;
  /** One verified signer, or several unverified ones. Empty, with the problem `no-signer`, for a certificates-only message. */
  readonly signers: readonly SignerReport[];
  /** DER, as sent. */
  readonly certificates: readonly Uint8Array[];
  readonly crls: readonly Uint8Array[];
}

export function readSigned(source: SignedSource): SignedReport {
  const parsed = parseSignedData(source);
  const { complete, contentType, embedded, certificates, crls } = parsed;
  const summary = { complete, contentType, embedded, certificates, crls };
  if (!complete) return { ...summary, problem: 'malformed', signers: [] };
  const signers = verifySigners(source, parsed);
  return { ...summary, problem: findProblem(source, parsed, signers), signers };
}

function findProblem(
  { detached }: SignedSource,
  { embedded }: ParsedSignedData,
  signers: readonly SignerReport[],
): SignatureProblem | null {
  if (detached !== undefined && embedded) return 'embedded-and-detached';
  if (signers.length === 0) return 'no-signer';
  if (signers.length > 1) return 'several-signers';
  if (detached === undefined && !embedded) return 'malformed'; // There is no content to verify.
  return (signers[0] as SignerReport).problem;
}

function verifySigners(source: SignedSource, parsed: ParsedSignedData): SignerReport[] {
  const { signerInfos, contentType } = parsed;
  const isOnlySigner = signerInfos.length === 1;
  const digests =
    source.detached !== undefined && isOnlySigner
      ? hashDetached(source.detached, signerInfos[0]!.digestAlgorithm.oid)
      : parsed.digests;
  const includedCertificates = parsed.certificates.flatMap(
    (der) => parseCertificateOrNull(source, der) ?? [],
  );
  return signerInfos.map((signer) => {
    const certificate = findSignerCertificate(signer.signerId, includedCertificates, source);
    const digest = isOnlySigner ? (digests.get(signer.digestAlgorithm.oid)?.digest() ?? null) : null;
    const keyPreference = signer.signedAttributes?.encryptionKey;
    const preferred =
      keyPreference && includedCertificates.find((item) => matchesIdentifier(item, keyPreference));
    const encryptionCertificate = preferred ?? null;
    return verifySigner({ signer, certificate, encryptionCertificate, digest, contentType, isOnlySigner });
  });
}

/** Detached content is hashed last, so only the signer's digest is computed, whether announced or not. */
function hashDetached(content: Iterable<Uint8Array>, oid: string): Map<string, Hash> {
  const digest = digestByOid(oid);
  if (digest === null || digest.strength === 'forbidden') return new Map();
  const hash = createHash(digest.hash);
  for (const chunk of content) hash.update(chunk);
  return new Map([[oid, hash]]);
}

function findSignerCertificate(
  signerId: CertificateIdentifier,
  includedCertificates: readonly X509Certificate[],
  source: SignedSource,
): X509Certificate | null {
  const found = includedCertificates.find((certificate) => matchesIdentifier(certificate, signerId));
  if (found !== undefined) return found;
  const der = source.findCertificate?.(signerId) ?? null;
  return der === null ? null : parseCertificateOrNull(source, der);
}

/** Returns null for an unreadable certificate. */
function parseCertificateOrNull(source: SignedSource, der: Uint8Array): X509Certificate | null {
  const certificate = tryParse(() => (source.readCertificate ?? readCertificate)(der));
  return certificate instanceof X509Error ? null : certificate;
}
