/** Parses SignerInfo (RFC 5652 §5.3), preserving the exact octets of the signed attributes. */
import { type AlgorithmIdentifier, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error, readOrNull } from '#node/formats/crypto/asn1/asn1-error.ts';
import { BerCursor, type BerElement, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { readCapabilities } from './capabilities.ts';
import {
  type CertificateIdentifier,
  readCertificateIdentifier,
  readIssuerAndSerial,
} from './issuer-and-serial.ts';

/** Real ones have about eight. */
const ATTRIBUTES_MAX = 64;
/** Each costs a signature to check; more than one is rare. */
const TIME_STAMPS_MAX = 4;

export interface SignerInfo {
  readonly signerId: CertificateIdentifier;
  readonly digestAlgorithm: AlgorithmIdentifier;
  readonly signatureAlgorithm: AlgorithmIdentifier;
  readonly signature: Uint8Array;
  /** Null if absent; S/MIME always has them. */
  readonly signedAttributes: SignedAttributes | null;
  /** Raw time stamps over `signature` (RFC 3161 appendix A). They are unsigned attributes, so anyone could have added them. */
  readonly timeStamps: readonly Uint8Array[];
}

export interface SignedAttributes {
  /** The signed octets: the attributes as received, retagged as SET OF (RFC 5652 §5.4). */
  readonly tbs: Uint8Array;
  readonly contentType: string;
  readonly messageDigest: Uint8Array;
  readonly signingTimeMs: number | null;
  readonly capabilities: readonly AlgorithmIdentifier[] | null;
  /** The certificate to encrypt replies to. */
  readonly encryptionKey: CertificateIdentifier | null;
  /** Hash of the signer's certificate that the signature binds (RFC 5035, RFC 2634). */
  readonly boundCertificate: { readonly hashOid: string; readonly hash: Uint8Array } | null;
}

/** Throws Asn1Error. */
export function readSignerInfo(raw: Uint8Array): SignerInfo {
  const fields = readBer(raw, TAG.sequence).children();
  fields.number();
  const signerId = readCertificateIdentifier(fields.next());
  const digestAlgorithm = readAlgorithm(fields);
  const attributesElement = fields.optionalContext(0);
  const signatureAlgorithm = readAlgorithm(fields);
  const signature = fields.octets();
  const timeStamps = readLeniently(fields.optionalContext(1) ?? undefined, readTimeStamps) ?? [];
  fields.finish();
  const signedAttributes = attributesElement === null ? null : readSignedAttributes(attributesElement);
  return { signerId, digestAlgorithm, signatureAlgorithm, signature, signedAttributes, timeStamps };
}

/** Other unsigned attributes are ignored. */
function readTimeStamps(unsigned: BerElement): Uint8Array[] {
  const found: Uint8Array[] = [];
  const attributes = unsigned.children();
  while (!attributes.atEnd && found.length < TIME_STAMPS_MAX) {
    const attribute = attributes.sequence();
    if (attribute.oid() !== OID.timeStampToken) continue;
    const values = attribute.set();
    while (!values.atEnd && found.length < TIME_STAMPS_MAX) found.push(values.next(TAG.sequence).raw);
  }
  return found;
}

function readSignedAttributes(element: BerElement): SignedAttributes {
  const values = readAttributeValues(element);
  const contentType = values.get(OID.contentType);
  const messageDigest = values.get(OID.messageDigest);
  // RFC 5652 §5.3: both must be there, with one value each (§11.1, §11.2).
  if (contentType === undefined || messageDigest === undefined) {
    throw new Asn1Error('malformed', 'a required signed attribute is missing');
  }
  const tbs = Buffer.from(element.raw);
  tbs[0] = TAG.set;
  return {
    tbs,
    contentType: contentType.oid(),
    messageDigest: messageDigest.octets(),
    signingTimeMs: values.get(OID.signingTime)?.time() ?? null,
    capabilities: readLeniently(values.get(OID.smimeCapabilities), readCapabilities),
    encryptionKey:
      readLeniently(values.get(OID.encryptionKeyPreference), readKeyPreference) ??
      readLeniently(values.get(OID.microsoftEncryptionKeyPreference), readMicrosoftPreference),
    boundCertificate: readBinding(values),
  };
}

/**
 * The single value of each attribute. A duplicate attribute is an error; one with several values is ignored unless it
 * must be single-valued.
 */
export function readAttributeValues(element: BerElement): Map<string, BerElement> {
  const found = new Map<string, BerElement>();
  const attributes = element.children();
  for (let count = 0; !attributes.atEnd; count++) {
    if (count >= ATTRIBUTES_MAX) throw new Asn1Error('too-large', 'signed attributes');
    const attribute = attributes.sequence();
    const type = attribute.oid();
    const values = attribute.set();
    attribute.finish();
    if (found.has(type)) throw new Asn1Error('malformed', 'duplicate signed attribute');
    if (values.atEnd) continue;
    const value = values.next();
    if (values.atEnd) found.set(type, value);
    else if (SINGLE_VALUED.has(type))
      throw new Asn1Error('malformed', 'a signed attribute has multiple values');
  }
  return found;
}

const SINGLE_VALUED = new Set<string>([OID.contentType, OID.messageDigest, OID.signingTime]);

/** Treats a malformed advisory attribute as absent. */
function readLeniently<T>(value: BerElement | undefined, read: (value: BerElement) => T): T | null {
  return value === undefined ? null : readOrNull(() => read(value));
}

/** RFC 8551 §2.5.3: CHOICE of [0] IssuerAndSerialNumber, [1] RecipientKeyIdentifier, [2] SubjectKeyIdentifier. */
function readKeyPreference(value: BerElement): CertificateIdentifier | null {
  if (value.isContext(0)) return readIssuerAndSerial(value.children());
  if (value.isContext(1)) return { form: 'subject-key-id', keyId: value.children().octets() };
  return value.isContext(2) ? { form: 'subject-key-id', keyId: value.octets() } : null;
}

/** Outlook's own attribute: an IssuerAndSerialNumber without a tag around it. */
function readMicrosoftPreference(value: BerElement): CertificateIdentifier {
  return readIssuerAndSerial(value.children());
}

/** RFC 5035 §3 (SHA-256 by default) and RFC 2634 §5.4 (SHA-1): the first ESSCertID is the signer's. */
function readBinding(values: Map<string, BerElement>): SignedAttributes['boundCertificate'] {
  const v2 = values.get(OID.signingCertificateV2);
  const v1 = values.get(OID.signingCertificate);
  if (v2 === undefined && v1 === undefined) return null;
  const certId = ((v2 ?? v1) as BerElement).children().sequence().sequence();
  const hasAlgorithm = v2 !== undefined && certId.peek === TAG.sequence;
  const defaultOid = v2 === undefined ? OID.sha1 : OID.sha256;
  const hashOid = hasAlgorithm ? readAlgorithm(certId).oid : defaultOid;
  return { hashOid, hash: certId.octets() };
}

/** SET OF AlgorithmIdentifier, as one element. */
export function readAlgorithms(raw: Uint8Array, max: number): AlgorithmIdentifier[] {
  const list = new BerCursor(raw).set();
  const algorithms: AlgorithmIdentifier[] = [];
  while (!list.atEnd && algorithms.length < max) algorithms.push(readAlgorithm(list));
  return algorithms;
}
