/**
 * A parsed X.509 certificate (RFC 5280 §4.1).
 *
 * Parsing implies no trust. Names are untrusted text, and must be compared and displayed only through the functions in
 * this folder.
 */
import { createHash, createPublicKey, type KeyObject } from 'node:crypto';
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import { type DistinguishedName, readName } from './distinguished-name.ts';
import { type Extensions, NO_EXTENSIONS, readExtensions } from './extensions.ts';
import { readSignatureAlgorithm, type SignatureAlgorithm, verifySignature } from './signature-algorithm.ts';
import { malformed, X509Error } from './x509-error.ts';

/** Post-quantum certificates come near 20 KB, qualified ones with logotypes near 40 KB. */
const CERTIFICATE_BYTES_MAX = 128 * 1024;

/** Throws X509Error (`malformed`, `too-large`). `der` must not change afterwards. */
export function readCertificate(der: Uint8Array): X509Certificate {
  if (der.length > CERTIFICATE_BYTES_MAX) throw new X509Error('too-large', 'the certificate is too large');
  return withX509Errors('certificate', () => new X509Certificate(der));
}

/** Converts an Asn1Error into an X509Error. */
export function withX509Errors<T>(label: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof Asn1Error) throw new X509Error('malformed', `${label}: ${error.message}`);
    throw error;
  }
}

export class X509Certificate {
  readonly der: Uint8Array;
  /** Hex, lower case. */
  readonly sha256: string;
  /** Hex, lower case, as encoded without a leading zero octet. */
  readonly serial: string;
  /** INTEGER content octets, for IssuerAndSerialNumber. */
  readonly serialOctets: Uint8Array;
  readonly issuer: DistinguishedName;
  readonly subject: DistinguishedName;
  readonly notBeforeMs: number;
  /** Inclusive (RFC 5280 §4.1.2.5). */
  readonly notAfterMs: number;
  /** SubjectPublicKeyInfo, DER. */
  readonly spki: Uint8Array;
  readonly extensions: Extensions;
  readonly signatureAlgorithm: SignatureAlgorithm;
  readonly #tbs: Uint8Array;
  readonly #signature: Uint8Array;
  readonly #verifiedBy = new Map<string, boolean>();
  #publicKey: KeyObject | null | undefined;
  #publicKeySha256: string | undefined;

  constructor(der: Uint8Array) {
    const outer = readBer(der, TAG.sequence).children();
    const tbs = outer.next(TAG.sequence);
    const algorithm = outer.next(TAG.sequence);
    const { bytes, unusedBits } = outer.bits();
    outer.finish();
    if (unusedBits !== 0) throw malformed('signature length is not a whole number of bytes');
    this.der = der;
    this.#tbs = tbs.raw;
    this.#signature = bytes;
    this.sha256 = createHash('sha256').update(der).digest('hex');
    this.signatureAlgorithm = readSignatureAlgorithm(readAlgorithm(new BerCursor(algorithm.raw)));

    const fields = tbs.children();
    const version = (fields.optionalContext(0)?.children().number() ?? 0) + 1;
    this.serialOctets = fields.next(TAG.integer).content;
    if (this.serialOctets.length === 0 || this.serialOctets.length > SERIAL_BYTES_MAX) {
      throw malformed('invalid serial number');
    }
    this.serial = formatSerial(this.serialOctets);
    // RFC 5280 §4.1.1.2: the inner and outer algorithms must match.
    if (Buffer.compare(fields.next(TAG.sequence).raw, algorithm.raw) !== 0)
      throw malformed('mismatched signature algorithms');
    this.issuer = readName(fields.next(TAG.sequence));
    const validity = fields.sequence();
    this.notBeforeMs = validity.next().time();
    this.notAfterMs = validity.next().time();
    validity.finish();
    this.subject = readName(fields.next(TAG.sequence));
    this.spki = fields.next(TAG.sequence).raw;
    fields.optionalContext(1);
    fields.optionalContext(2);
    const extensions = fields.optional(constructedTag(3));
    fields.finish();
    if (extensions && version !== 3) throw malformed('extensions in an old version');
    this.extensions = extensions ? readExtensions(extensions.children().sequence()) : NO_EXTENSIONS;
  }

  /** Null if the key type is unsupported. */
  get publicKey(): KeyObject | null {
    if (this.#publicKey === undefined) this.#publicKey = importPublicKey(this.spki);
    return this.#publicKey;
  }

  /** Hex SHA-256 of the SubjectPublicKeyInfo: the identity of the key. */
  get publicKeySha256(): string {
    this.#publicKeySha256 ??= createHash('sha256').update(this.spki).digest('hex');
    return this.#publicKeySha256;
  }

  /** Subject and issuer are the same name (RFC 5280 §3.2); says nothing about the signature. */
  get isSelfIssued(): boolean {
    return this.subject.key === this.issuer.key;
  }

  /** Whether the signed parts are identical. */
  hasSameContent(other: X509Certificate): boolean {
    return Buffer.compare(this.#tbs, other.#tbs) === 0;
  }

  /** Cached by issuer key, so that a pool's CA certificates are not verified again for every message. */
  isSignedBy(issuer: X509Certificate): boolean {
    const cached = this.#verifiedBy.get(issuer.publicKeySha256);
    if (cached !== undefined) return cached;
    const key = issuer.publicKey;
    const verified =
      key !== null && verifySignature(this.signatureAlgorithm, key, this.#tbs, this.#signature);
    if (this.#verifiedBy.size >= CACHED_ISSUERS_MAX) this.#verifiedBy.clear();
    this.#verifiedBy.set(issuer.publicKeySha256, verified);
    return verified;
  }
}

const CACHED_ISSUERS_MAX = 16; // An outsider can send any number of issuers with the right name.

/** RFC 5280 §4.1.2.2 asks for at most 20; some old ones have a few more. */
const SERIAL_BYTES_MAX = 40;

/** Formats INTEGER content octets like `serial`. */
export function formatSerial(octets: Uint8Array): string {
  const hex = Buffer.from(octets.buffer, octets.byteOffset, octets.byteLength).toString('hex');
  return hex.length > 2 && hex.startsWith('00') ? hex.slice(2) : hex;
}

/** The public key's BIT STRING without tag, length and unused bits, from which key identifiers are computed. */
export function extractKeyBits(spki: Uint8Array): Uint8Array {
  const fields = readBer(spki).children();
  fields.next();
  return fields.bits().bytes;
}

function importPublicKey(spki: Uint8Array): KeyObject | null {
  try {
    return createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' });
  } catch {
    return null;
  }
}
