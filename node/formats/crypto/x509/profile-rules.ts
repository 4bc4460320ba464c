/** The Baseline Requirements that apply to both CA and user certificates (S/MIME BR §6.1.5, §7.1). */
import type { KeyObject } from 'node:crypto';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { X509Certificate } from './certificate.ts';
import type { KeyUsageBit } from './extensions.ts';

const SERIAL_BYTES_MIN = 8; // §7.1: 64 random bits; the first octet keeps it positive.
const SERIAL_BYTES_MAX = 20; // RFC 5280 §4.1.2.2
const RSA_BITS_MIN = 2048; // §6.1.5
const RSA_EXPONENT_MIN = 65_537n; // §6.1.6

/** §7.1.3.1: the exact permitted encodings of a key's algorithm. */
const KEY_ALGORITHMS: readonly string[] = [
  '300d06092a864886f70d0101010500', // RSA
  '301306072a8648ce3d020106082a8648ce3d030107', // P-256
  '301006072a8648ce3d020106052b81040022', // P-384
  '301006072a8648ce3d020106052b81040023', // P-521
  '300506032b6570', // Ed25519
  // Post-quantum keys are not in the Baseline Requirements (1.0.10); see RFC 9881 §2 and RFC 9935 §3.
  '300b0609608648016503040312', // ML-DSA-65
  '300b0609608648016503040313', // ML-DSA-87
  '300b0609608648016503040402', // ML-KEM-768
  '300b0609608648016503040403', // ML-KEM-1024
];

/** The usage bit of an encryption key: RSA and ML-KEM keys encipher a content key, and the others use key agreement. */
export const encryptionUsageBit = (key: KeyObject | null): KeyUsageBit =>
  /^(rsa|ml-kem)/.test(key?.asymmetricKeyType ?? '') ? 'keyEncipherment' : 'keyAgreement';

export function commonViolations(certificate: X509Certificate): string[] {
  const { serialOctets } = certificate;
  const bytes = serialOctets[0] === 0 ? serialOctets.length - 1 : serialOctets.length;
  return collectViolations([
    [bytes >= SERIAL_BYTES_MIN && serialOctets.length <= SERIAL_BYTES_MAX, 'serial of 8 to 20 bytes'],
    [serialOctets[0]! < 0x80, 'a negative serial'],
    [hasStrongKey(certificate), 'a key that is too weak or of an unusual kind'],
    [!certificate.signatureAlgorithm.weak, 'a weak signature algorithm'],
    [certificate.extensions.keyUsageCritical, 'key usage not critical'],
    [certificate.extensions.unknownCritical.length === 0, 'an unknown critical extension'],
  ]);
}

export const collectViolations = (rules: readonly [boolean, string][]): string[] =>
  rules.filter(([isMet]) => !isMet).map(([, text]) => text);

/** §6.1.5 and §6.1.6 */
function hasStrongKey({ publicKey, spki }: X509Certificate): boolean {
  const fields = readBer(spki, TAG.sequence).children();
  const algorithm = Buffer.from(fields.next(TAG.sequence).raw).toString('hex');
  if (!publicKey || !KEY_ALGORITHMS.includes(algorithm)) return false;
  if (publicKey.asymmetricKeyType !== 'rsa') return true;
  const { modulusLength = 0, publicExponent = 0n } = publicKey.asymmetricKeyDetails ?? {};
  return modulusLength >= RSA_BITS_MIN && modulusLength % 8 === 0 && publicExponent >= RSA_EXPONENT_MIN;
}

export function matchesIssuerKeyId(certificate: X509Certificate, issuer: X509Certificate): boolean {
  const expected = issuer.extensions.subjectKeyId;
  const found = certificate.extensions.authorityKeyId;
  return expected !== null && found !== null && Buffer.compare(expected, found) === 0;
}
