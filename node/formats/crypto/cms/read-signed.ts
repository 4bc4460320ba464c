/**
 * Reads SignedData (RFC 5652 §5) as a stream and verifies its single signer.
 *
 * Only the structure and the signature are checked here; certificate trust and address matching happen elsewhere. Never
 * throws because of the message, but errors from the source or sink propagate.
 */
import { createHash, type Hash } from 'node:crypto';
import type { SignatureProblem } from '#domain/mail/structure/verdict.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { BerStream } from './ber-stream.ts';
import { enterContentInfo, readContentTypeOid } from './cms-type.ts';
import { digestByOid } from './digest-algorithm.ts';
import { type CertificateIdentifier, matchesIdentifier } from './issuer-and-serial.ts';
import { readAlgorithms, readSignerInfo, type SignerInfo } from './signer-info.ts';
import { type SignerReport, verifySigner } from './verify-signer.ts';

/** The total size of a message's certificates and CRLs. A large company's CRL can be a few megabytes. */
const CERTIFICATE_SET_BYTES_MAX = 16 * 1024 * 1024;
/** A chain has about four, and a sender may include other people's certificates. */
const CERTIFICATES_MAX = 100;
/** Only a single signer is verified; multiple signers are merely listed. */
const SIGNERS_MAX = 32;
const SIGNER_INFO_BYTES_MAX = 256 * 1024; // A time stamp token with its chain fits.
const DIGEST_ALGORITHMS_MAX = 8;
const SMALL_ELEMENT_BYTES_MAX = 4096;

export interface SignedSource {
  readonly cms: Iterable<Uint8Array>;
  /** The exact first part of a multipart/signed. Absent for application/pkcs7-mime. */
  readonly detached?: Iterable<Uint8Array>;
  /** Receives the embedded content as it is read, before the signature has been verified. */
  readonly onContent?: (chunk: Uint8Array) => void;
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

interface ParsedSignedData {
  contentType: string | null;
  embedded: boolean;
  digests: Map<string, Hash>;
  signerInfos: SignerInfo[];
  certificates: Uint8Array[];
  crls: Uint8Array[];
}

export function readSigned(source: SignedSource): SignedReport {
  const parsed: ParsedSignedData = {
    contentType: null,
    embedded: false,
    digests: new Map(),
    signerInfos: [],
    certificates: [],
    crls: [],
  };
  const complete = parse(source, parsed);
  const { contentType, embedded, certificates, crls } = parsed;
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

/** False when the structure is broken. `parsed` collects what was read up to that point, for the report. */
function parse(source: SignedSource, parsed: ParsedSignedData): boolean {
  const stream = new BerStream(source.cms);
  try {
    if (enterContentInfo(stream) !== OID.signedData) return false;
    stream.enter(constructedTag(0));
    stream.enter(TAG.sequence);
    stream.element(SMALL_ELEMENT_BYTES_MAX); // The version is redundant.
    readContent(stream, source, parsed);
    readCertificatesAndSigners(stream, parsed);
    for (let depth = 0; depth < 3; depth++) stream.leave();
    return true;
  } catch (error) {
    if (error instanceof Asn1Error) return false;
    throw error;
  } finally {
    stream.close();
  }
}

/** The digest algorithms, and the EncapsulatedContentInfo (RFC 5652 §5.2), which is hashed with each of them. */
function readContent(stream: BerStream, source: SignedSource, parsed: ParsedSignedData): void {
  for (const { oid } of readAlgorithms(stream.element(SMALL_ELEMENT_BYTES_MAX), DIGEST_ALGORITHMS_MAX)) {
    const digest = digestByOid(oid);
    if (digest !== null && digest.strength !== 'forbidden') parsed.digests.set(oid, createHash(digest.hash));
  }
  stream.enter(TAG.sequence);
  parsed.contentType = readContentTypeOid(stream);
  if (stream.peek !== null) {
    stream.enter(constructedTag(0));
    for (const chunk of stream.octets()) {
      parsed.embedded ||= chunk.length > 0;
      if (source.detached === undefined) for (const hash of parsed.digests.values()) hash.update(chunk);
      source.onContent?.(chunk);
    }
    stream.leave();
  }
  stream.leave();
}

function readCertificatesAndSigners(stream: BerStream, parsed: ParsedSignedData): void {
  let budget = CERTIFICATE_SET_BYTES_MAX;
  const read = (tag: number, target: Uint8Array[], max: number) => {
    if (stream.peek !== tag) return;
    stream.enter(tag);
    while (stream.peek !== null) {
      const isStandardType = stream.peek === TAG.sequence; // Attribute certificates and the like have tags of their own.
      const element = stream.element(budget);
      budget -= element.length;
      if (isStandardType && target.length >= max) throw new Asn1Error('too-large', 'too many certificates');
      if (isStandardType) target.push(element);
    }
    stream.leave();
  };
  read(constructedTag(0), parsed.certificates, CERTIFICATES_MAX);
  read(constructedTag(1), parsed.crls, CERTIFICATES_MAX);
  stream.enter(TAG.set);
  while (stream.peek !== null) {
    if (parsed.signerInfos.length >= SIGNERS_MAX) throw new Asn1Error('too-large', 'too many signers');
    parsed.signerInfos.push(readSignerInfo(stream.element(SIGNER_INFO_BYTES_MAX)));
  }
  stream.leave();
}

function verifySigners(source: SignedSource, parsed: ParsedSignedData): SignerReport[] {
  const { signerInfos, digests, contentType } = parsed;
  if (source.detached !== undefined && signerInfos.length === 1) {
    hashDetached(source.detached, digests, (signerInfos[0] as SignerInfo).digestAlgorithm.oid);
  }
  const includedCertificates = parsed.certificates.flatMap(
    (der) => parseCertificateOrNull(source, der) ?? [],
  );
  const isOnlySigner = signerInfos.length === 1;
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
function hashDetached(content: Iterable<Uint8Array>, digests: Map<string, Hash>, oid: string): void {
  const digest = digestByOid(oid);
  digests.clear();
  if (digest === null || digest.strength === 'forbidden') return;
  const hash = createHash(digest.hash);
  for (const chunk of content) hash.update(chunk);
  digests.set(oid, hash);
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
