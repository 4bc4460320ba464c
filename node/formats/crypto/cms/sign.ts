/**
 * Creates detached or opaque SignedData (RFC 5652 §5, RFC 8551 §3.5), signing through a port.
 *
 * Everything except the content is held in memory. The total size is known before the first chunk, so outer layers can
 * use definite lengths too. The caller chooses the scheme and certificates; weak algorithms cannot be requested.
 */
import { createHash } from 'node:crypto';
import { algorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import {
  type Der,
  type DerNode,
  encodeDer,
  encodeDerHeader,
  explicit,
  integer,
  octetString,
  oid,
  sequence,
  set,
  setOf,
  sizeOf,
  time,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { writeSignatureAlgorithm } from '#node/formats/crypto/x509/signature-algorithm.ts';
import type { HashName, SignatureScheme, Signer } from '../key-operations/port.ts';
import { encodeAnnouncedCapabilities } from './capabilities.ts';
import type { Content } from './content.ts';
import { digestByName, PURE_SCHEME_DIGEST } from './digest-algorithm.ts';
import { issuerAndSerial } from './issuer-and-serial.ts';

const attribute = (type: string, value: Der): Buffer => encodeDer(sequence(oid(type), set(value)));

const DATA_CONTENT_TYPE_ATTRIBUTE = attribute(OID.contentType, oid(OID.data));
/** Built at the first signature, after extensions have been loaded. */
let capabilities: Buffer | null = null;
function capabilitiesAttribute(): Buffer {
  capabilities ??= attribute(OID.smimeCapabilities, encodeAnnouncedCapabilities());
  return capabilities;
}

/** The signed attributes (RFC 5652 §11, RFC 8551 §2.5) as they are signed: DER, SET OF. */
function signedAttributes(request: SignRequest, contentType: string, messageDigest: Uint8Array): Buffer {
  const attributes = [
    contentType === OID.data ? DATA_CONTENT_TYPE_ATTRIBUTE : attribute(OID.contentType, oid(contentType)),
    attribute(OID.messageDigest, octetString(messageDigest)),
    attribute(OID.signingTime, time(request.signingTimeMs)),
    ...(request.attributes ?? [
      capabilitiesAttribute(),
      attribute(OID.signingCertificateV2, signingCertificateV2(request.certificate)),
    ]),
  ];
  if (request.encryptionCertificate !== null) {
    // RFC 8551 §2.5.3: [0] IssuerAndSerialNumber
    const identifier = issuerAndSerial(request.encryptionCertificate);
    attributes.push(attribute(OID.encryptionKeyPreference, tlv(constructedTag(0), ...identifier.parts)));
    // Outlook reads only its own attribute, and would otherwise encrypt replies to the signing certificate.
    attributes.push(attribute(OID.microsoftEncryptionKeyPreference, identifier));
  }
  return encodeDer(setOf(attributes));
}

/** RFC 5035 §3: one ESSCertIDv2 with the default hash, SHA-256, which is left out. */
function signingCertificateV2(signer: X509Certificate): Der {
  return sequence(sequence(sequence(octetString(Buffer.from(signer.sha256, 'hex')))));
}

export interface SignRequest {
  readonly certificate: X509Certificate;
  readonly scheme: SignatureScheme;
  readonly sign: Signer;
  readonly signingTimeMs: number;
  /** DER certificates to include in addition to the signer's: the chain and the encryption certificate. */
  readonly otherCertificates: readonly Uint8Array[];
  /** The certificate that replies should be encrypted to (RFC 8551 §2.5.3), if it is not the signer's own. */
  readonly encryptionCertificate: X509Certificate | null;
  /** What is signed; a MIME entity is `OID.data`, the default. */
  readonly contentType?: string;
  /** Signed attributes for another protocol, instead of those of S/MIME. */
  readonly attributes?: readonly Der[];
  /** Returns a time stamp over the signature value (RFC 3161 appendix A), or null to omit it. */
  readonly requestTimeStamp?: (signature: Uint8Array) => Promise<Uint8Array | null>;
}

/** `micalg` of multipart/signed (RFC 8551 §3.5.3.2). */
export function micalgParameter(scheme: SignatureScheme): string {
  return digestByName(digestHashName(scheme)).displayName.toLowerCase();
}

/**
 * SignedData without content: the `smime.p7s` of multipart/signed.
 *
 * `content` is the MIME entity exactly as it will be sent, with CRLF line endings, and is read once. Rejects only if
 * `sign` or `requestTimeStamp` does.
 */
export async function signDetached(content: Iterable<Uint8Array>, request: SignRequest): Promise<Buffer> {
  const contentType = request.contentType ?? OID.data;
  const signerInfos = await signContent(content, contentType, request);
  const contentInfo = sequence(oid(contentType));
  const body = [...versionAndDigests(request), contentInfo, certificateSet(request), signerInfos];
  return encodeDer(sequence(oid(OID.signedData), explicit(0, sequence(...body))));
}

/**
 * SignedData with embedded content (`smime-type=signed-data`), in DER.
 *
 * `content` is read once for the digest and again for each pass over the result. Rejects only if `sign` or `requestTimeStamp`
 * does.
 */
export async function signOpaque(content: Content, request: SignRequest): Promise<Content> {
  const contentType = request.contentType ?? OID.data;
  const signerInfos = await signContent(content.chunks(), contentType, request);
  const eContent = encodeDerHeader(TAG.octetString, content.sizeBytes);
  const eContentExplicit = encodeDerHeader(constructedTag(0), eContent.length + content.sizeBytes);
  const type = encodeDer(oid(contentType));
  const encapBytes = type.length + eContentExplicit.length + eContent.length + content.sizeBytes;
  const encap = encodeDerHeader(TAG.sequence, encapBytes);
  const before = [...versionAndDigests(request).map(encodeDer), encap, type, eContentExplicit, eContent];
  const after = [certificateSet(request), signerInfos];
  const bodyBytes = totalSize(before) + content.sizeBytes + totalSize(after);
  const body = encodeDerHeader(TAG.sequence, bodyBytes);
  const bodyExplicit = encodeDerHeader(constructedTag(0), body.length + bodyBytes);
  const outerType = encodeDer(oid(OID.signedData));
  const outer = encodeDerHeader(
    TAG.sequence,
    outerType.length + bodyExplicit.length + body.length + bodyBytes,
  );
  const head = Buffer.concat([outer, outerType, bodyExplicit, body, ...before]);
  const tail = Buffer.concat(after.map(encodeDer));
  return {
    sizeBytes: head.length + content.sizeBytes + tail.length,
    *chunks() {
      yield head;
      yield* content.chunks();
      yield tail;
    },
  };
}

const totalSize = (parts: readonly Der[]): number => parts.reduce((total, part) => total + sizeOf(part), 0);

function digestHashName(scheme: SignatureScheme): HashName {
  return 'hash' in scheme ? scheme.hash : PURE_SCHEME_DIGEST;
}

/** RFC 5754 §2: parameters of SHA-2 are absent. */
const digestAlgorithm = (scheme: SignatureScheme): DerNode =>
  algorithm(digestByName(digestHashName(scheme)).oid, 'absent');

/** CMSVersion and digestAlgorithms. Version 3 when the content is not plain data (RFC 5652 §5.1). */
function versionAndDigests({ contentType, scheme }: SignRequest): DerNode[] {
  const version = contentType === undefined || contentType === OID.data ? 1 : 3;
  return [integer(version), set(digestAlgorithm(scheme))];
}

function certificateSet({ certificate, otherCertificates }: SignRequest): DerNode {
  const certificates = [certificate.der, ...otherCertificates];
  const unique = certificates.filter(
    (der, index) => certificates.findIndex((other) => Buffer.compare(der, other) === 0) === index,
  );
  return setOf(unique, constructedTag(0));
}

async function signContent(
  content: Iterable<Uint8Array>,
  contentType: string,
  request: SignRequest,
): Promise<DerNode> {
  const { certificate, scheme } = request;
  const hash = createHash(digestHashName(scheme));
  for (const chunk of content) hash.update(chunk);
  const attributes = signedAttributes(request, contentType, hash.digest());
  const signature = await request.sign(scheme, attributes);
  // RFC 5652 §5.4: signed under the tag of SET OF, sent as [0] IMPLICIT.
  const tagged = Buffer.from(attributes);
  tagged[0] = constructedTag(0);
  const signerInfo = sequence(
    integer(1),
    issuerAndSerial(certificate),
    digestAlgorithm(scheme),
    tagged,
    signatureAlgorithm(scheme),
    octetString(signature),
    ...unsignedAttributes((await request.requestTimeStamp?.(signature)) ?? null),
  );
  return set(signerInfo);
}

/** RFC 5652 §5.3: [1] IMPLICIT, absent when there are none. */
function unsignedAttributes(timeStamp: Uint8Array | null): DerNode[] {
  if (timeStamp === null) return [];
  return [tlv(constructedTag(1), sequence(oid(OID.timeStampToken), set(timeStamp)))];
}

/** RFC 5754 §3.2: every receiver supports `rsaEncryption`. */
function signatureAlgorithm(scheme: SignatureScheme): DerNode {
  return scheme.scheme === 'rsa-pkcs1'
    ? algorithm(OID.rsaEncryption, 'null')
    : writeSignatureAlgorithm(scheme);
}
